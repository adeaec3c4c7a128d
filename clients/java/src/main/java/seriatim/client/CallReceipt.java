package seriatim.client;

import java.io.Serializable;

/**
 * Where the message of a call is stored. It is plain data, so another process can wait with it.
 *
 * @param topic the name of the topic
 * @param group the message group
 * @param partition the partition, from 0
 * @param offset the place in the partition, from 0
 * @param sequence the place in the group, from 1
 * @param routeEpoch the route epoch that the sequence belongs to
 */
public record CallReceipt(
    String topic, String group, int partition, long offset, long sequence, long routeEpoch)
    implements Serializable {
  /** Refuses what a node can't read. */
  public CallReceipt {
    Checks.name("topic", topic);
    Checks.name("group", group);
    // One number out of range would make the node refuse the waits of other callers too.
    long bits = partition | offset | sequence | routeEpoch;
    Checks.requireArgument(
        bits >= 0 && bits <= Checks.NUMBER_MAX, "a number of the receipt is out of range");
  }
}
