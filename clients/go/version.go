package seriatim

// Version is the release of Seriatim that this client belongs to.
const Version = "0.3.0"
