// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The optional values of {@link Admin#finishUpgrade}. Each has a default. */
public final class FinishUpgradeOptions {
  private final seriatim.proto.v1.FinishUpgradeRequest.Builder wire;

  /** Begins with the defaults. */
  public FinishUpgradeOptions() {
    wire = seriatim.proto.v1.FinishUpgradeRequest.newBuilder();
  }

  /**
   * Finish even if a subscription holds its topic back, or if that is not known. Otherwise the call
   * fails then, and names those subscriptions.
   */
  public FinishUpgradeOptions acceptBacklogs(boolean value) {
    wire.setAcceptBacklogs(value);
    return this;
  }

  seriatim.proto.v1.FinishUpgradeRequest.Builder toWire() {
    return wire.clone();
  }
}
