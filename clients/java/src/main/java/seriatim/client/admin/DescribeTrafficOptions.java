// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The optional values of {@link Admin#describeTraffic}. Each has a default. */
public final class DescribeTrafficOptions {
  private final seriatim.proto.v1.DescribeTrafficRequest.Builder wire;

  /** Begins with the defaults. */
  public DescribeTrafficOptions() {
    wire = seriatim.proto.v1.DescribeTrafficRequest.newBuilder();
  }

  /** How many groups to answer, at most 1,000. */
  public DescribeTrafficOptions topGroups(int value) {
    wire.setTopGroups(WireValues.number(value));
    return this;
  }

  seriatim.proto.v1.DescribeTrafficRequest.Builder toWire() {
    return wire.clone();
  }
}
