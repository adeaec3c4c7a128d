"""The inside of a reader."""
