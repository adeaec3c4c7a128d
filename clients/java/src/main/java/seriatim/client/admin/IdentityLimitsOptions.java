// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** What an identity may use on each node; 0: no limit. Rates allow a burst of one second. */
public final class IdentityLimitsOptions {
  private final seriatim.proto.v1.IdentityLimits.Builder wire;

  /** Begins with the defaults. */
  public IdentityLimitsOptions() {
    wire = seriatim.proto.v1.IdentityLimits.newBuilder();
  }

  /** The connections. */
  public IdentityLimitsOptions connections(long value) {
    wire.setConnections(WireValues.number(value));
    return this;
  }

  /** Open streaming calls. */
  public IdentityLimitsOptions streams(long value) {
    wire.setStreams(WireValues.number(value));
    return this;
  }

  /** Requests without an answer yet. */
  public IdentityLimitsOptions requestsInFlight(long value) {
    wire.setRequestsInFlight(WireValues.number(value));
    return this;
  }

  /** The requests per second. */
  public IdentityLimitsOptions requestsPerSecond(long value) {
    wire.setRequestsPerSecond(WireValues.number(value));
    return this;
  }

  /** Messages produced. */
  public IdentityLimitsOptions messagesPerSecond(long value) {
    wire.setMessagesPerSecond(WireValues.number(value));
    return this;
  }

  /** Bytes produced. Fetch is slowed down to the same rate, which is counted separately. */
  public IdentityLimitsOptions bytesPerSecond(long value) {
    wire.setBytesPerSecond(WireValues.number(value));
    return this;
  }

  seriatim.proto.v1.IdentityLimits.Builder toWire() {
    return wire.clone();
  }
}
