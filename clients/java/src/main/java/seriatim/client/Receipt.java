package seriatim.client;

/** Where a message is stored. The offset counts from 0, and the sequence in the group from 1. */
public record Receipt(int partition, long offset, long sequence) {}
