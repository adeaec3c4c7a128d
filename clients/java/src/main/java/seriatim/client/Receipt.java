package seriatim.client;

/**
 * Where a message is stored.
 *
 * @param partition the partition, from 0
 * @param offset the place in the partition, from 0
 * @param sequence the place in the group, from 1
 */
public record Receipt(int partition, long offset, long sequence) {}
