// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** What an identity may use on each node; 0: no limit. Rates allow a burst of one second. */
public final class IdentityLimits {
  private final seriatim.proto.v1.IdentityLimits wire;

  IdentityLimits(seriatim.proto.v1.IdentityLimits wire) {
    this.wire = wire;
  }

  /** The connections. */
  public long connections() {
    return wire.getConnections();
  }

  /** Open streaming calls. */
  public long streams() {
    return wire.getStreams();
  }

  /** Requests without an answer yet. */
  public long requestsInFlight() {
    return wire.getRequestsInFlight();
  }

  /** The requests per second. */
  public long requestsPerSecond() {
    return wire.getRequestsPerSecond();
  }

  /** Messages produced. */
  public long messagesPerSecond() {
    return wire.getMessagesPerSecond();
  }

  /** Bytes produced. Fetch is slowed down to the same rate, which is counted separately. */
  public long bytesPerSecond() {
    return wire.getBytesPerSecond();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof IdentityLimits that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("IdentityLimits", wire);
  }
}
