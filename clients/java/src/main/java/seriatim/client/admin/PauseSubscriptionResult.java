// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The result of {@link Admin#pauseSubscription}. */
public final class PauseSubscriptionResult {
  private final seriatim.proto.v1.PauseSubscriptionResponse wire;

  PauseSubscriptionResult(seriatim.proto.v1.PauseSubscriptionResponse wire) {
    this.wire = wire;
  }

  /**
   * Set if consumers or partitions have not confirmed the pause in time: names them, for people.
   */
  public String hint() {
    return wire.getHint();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof PauseSubscriptionResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("PauseSubscriptionResult", wire);
  }
}
