// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The optional values of {@link Admin#describeSubscription}. Each has a default. */
public final class DescribeSubscriptionOptions {
  private final seriatim.proto.v1.DescribeSubscriptionRequest.Builder wire;

  /** Begins with the defaults. */
  public DescribeSubscriptionOptions() {
    wire = seriatim.proto.v1.DescribeSubscriptionRequest.newBuilder();
  }

  /** How many of the groups that lag most to return, 0 to 1,000. */
  public DescribeSubscriptionOptions topGroups(int value) {
    wire.setTopGroups(WireValues.number(value));
    return this;
  }

  /**
   * Look for these groups among the next 4,096 undelivered messages of each partition, instead of
   * the next 262,144. This is faster with a large backlog.
   */
  public DescribeSubscriptionOptions quick(boolean value) {
    wire.setQuick(value);
    return this;
  }

  seriatim.proto.v1.DescribeSubscriptionRequest.Builder toWire() {
    return wire.clone();
  }
}
