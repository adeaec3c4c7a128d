// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The result of {@link Admin#createSubscription}. */
public final class DeclareSubscriptionResult {
  private final seriatim.proto.v1.DeclareSubscriptionResponse wire;

  DeclareSubscriptionResult(seriatim.proto.v1.DeclareSubscriptionResponse wire) {
    this.wire = wire;
  }

  /** The subscription. */
  public SubscriptionInfo subscription() {
    return new SubscriptionInfo(wire.getSubscription());
  }

  /** The report. */
  public DeclarationReport report() {
    return new DeclarationReport(wire.getReport());
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof DeclareSubscriptionResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("DeclareSubscriptionResult", wire);
  }
}
