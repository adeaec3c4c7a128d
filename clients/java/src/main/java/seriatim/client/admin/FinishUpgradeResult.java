// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The result of {@link Admin#finishUpgrade}. */
public final class FinishUpgradeResult {
  private final seriatim.proto.v1.FinishUpgradeResponse wire;

  FinishUpgradeResult(seriatim.proto.v1.FinishUpgradeResponse wire) {
    this.wire = wire;
  }

  /** The cluster's level now. */
  public int featureLevel() {
    return wire.getFeatureLevel();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof FinishUpgradeResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("FinishUpgradeResult", wire);
  }
}
