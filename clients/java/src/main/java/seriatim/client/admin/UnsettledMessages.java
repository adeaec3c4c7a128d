// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The unsettled messages. */
public final class UnsettledMessages {
  private final seriatim.proto.v1.UnsettledMessages wire;

  UnsettledMessages(seriatim.proto.v1.UnsettledMessages wire) {
    this.wire = wire;
  }

  /** The subscription. */
  public String subscription() {
    return wire.getSubscription();
  }

  /** The messages. */
  public long messages() {
    return wire.getMessages();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof UnsettledMessages that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("UnsettledMessages", wire);
  }
}
