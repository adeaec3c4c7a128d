// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The result of {@link Admin#createSubscription}. */
public final class CreateSubscriptionResult {
  private final seriatim.proto.v1.CreateSubscriptionResponse wire;

  CreateSubscriptionResult(seriatim.proto.v1.CreateSubscriptionResponse wire) {
    this.wire = wire;
  }

  /** The subscription. */
  public SubscriptionInfo subscription() {
    return new SubscriptionInfo(wire.getSubscription());
  }

  /**
   * Set if the subscription existed and differs from what the request names: says how to change it.
   * A setting that is 0, false or empty in the request names nothing.
   */
  public String hint() {
    return wire.getHint();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof CreateSubscriptionResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("CreateSubscriptionResult", wire);
  }
}
