/** Ends a relay's term without a report. The next term begins from what the database has. */
export class TermEnded extends Error {}
