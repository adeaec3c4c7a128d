// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The optional values of {@link Admin#listSubscriptions}. Each has a default. */
public final class ListSubscriptionsOptions {
  private final seriatim.proto.v1.ListSubscriptionsRequest.Builder wire;

  /** Begins with the defaults. */
  public ListSubscriptionsOptions() {
    wire = seriatim.proto.v1.ListSubscriptionsRequest.newBuilder();
  }

  /** Unset: of all topics. */
  public ListSubscriptionsOptions topic(String value) {
    wire.setTopic(WireValues.name(value));
    return this;
  }

  seriatim.proto.v1.ListSubscriptionsRequest.Builder toWire() {
    return wire.clone();
  }
}
