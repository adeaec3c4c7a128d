// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The result of {@link Admin#alterSubscription}. */
public final class AlterSubscriptionResult {
  private final seriatim.proto.v1.AlterSubscriptionResponse wire;

  AlterSubscriptionResult(seriatim.proto.v1.AlterSubscriptionResponse wire) {
    this.wire = wire;
  }

  /** The subscription. */
  public SubscriptionInfo subscription() {
    return new SubscriptionInfo(wire.getSubscription());
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof AlterSubscriptionResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("AlterSubscriptionResult", wire);
  }
}
