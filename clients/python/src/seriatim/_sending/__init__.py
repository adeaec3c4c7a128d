"""The inside of a producer."""
