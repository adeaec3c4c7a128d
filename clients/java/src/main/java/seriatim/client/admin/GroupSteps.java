// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.util.List;
import java.util.Optional;

/** The part of an explanation that only a subscription with {@code steps} has. */
public final class GroupSteps {
  private final seriatim.proto.v1.GroupSteps wire;

  GroupSteps(seriatim.proto.v1.GroupSteps wire) {
    this.wire = wire;
  }

  /** The committed state; empty: none. */
  public byte[] state() {
    return wire.getState().toByteArray();
  }

  /** Stable name of the error if the state could not be read. */
  public String stateCode() {
    return wire.getStateCode();
  }

  /** What this group has sent, by target; at most 100 targets. */
  public List<UnsentMessages> unsent() {
    return WireValues.list(wire.getUnsentList(), UnsentMessages::new);
  }

  /**
   * Set while the subscription delivers nothing in this partition, because too many messages are
   * unsent: the target that has waited longest. If its group is empty, the cause lies in this
   * partition, for example DISK_FULL.
   */
  public Optional<UnsentMessages> blockedBy() {
    return WireValues.optional(wire.hasBlockedBy(), wire.getBlockedBy(), UnsentMessages::new);
  }

  /** Set while this group is blocked: the target that does not store its sends. */
  public Optional<UnsentMessages> stuckSend() {
    return WireValues.optional(wire.hasStuckSend(), wire.getStuckSend(), UnsentMessages::new);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof GroupSteps that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("GroupSteps", wire);
  }
}
