// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.util.List;

/** The result of {@link Admin#resetSubscription}. */
public final class ResetSubscriptionResult {
  private final seriatim.proto.v1.ResetSubscriptionResponse wire;

  ResetSubscriptionResult(seriatim.proto.v1.ResetSubscriptionResponse wire) {
    this.wire = wire;
  }

  /** The new generation; with {@code dryRun} the current one. */
  public int generation() {
    return wire.getGeneration();
  }

  /** Sorted by number. */
  public List<PartitionReset> partitions() {
    return WireValues.list(wire.getPartitionsList(), PartitionReset::new);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ResetSubscriptionResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("ResetSubscriptionResult", wire);
  }
}
