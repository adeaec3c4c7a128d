// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.util.List;

/** The result of {@link Admin#listSubscriptions}. */
public final class ListSubscriptionsResult {
  private final seriatim.proto.v1.ListSubscriptionsResponse wire;

  ListSubscriptionsResult(seriatim.proto.v1.ListSubscriptionsResponse wire) {
    this.wire = wire;
  }

  /** The subscriptions. */
  public List<SubscriptionInfo> subscriptions() {
    return WireValues.list(wire.getSubscriptionsList(), SubscriptionInfo::new);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ListSubscriptionsResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("ListSubscriptionsResult", wire);
  }
}
