// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.time.Instant;
import java.util.Optional;

/** The waiting group. */
public final class WaitingGroup {
  private final seriatim.proto.v1.WaitingGroup wire;

  WaitingGroup(seriatim.proto.v1.WaitingGroup wire) {
    this.wire = wire;
  }

  /** The group. */
  public String group() {
    return wire.getGroup();
  }

  /** The partition. */
  public int partition() {
    return wire.getPartition();
  }

  /** The kind. */
  public WaitKind kind() {
    return WaitKind.of(wire.getKindValue());
  }

  /** Its first message that is not settled, even if that is not stored yet. 0: not known now. */
  public long headSequence() {
    return wire.getHeadSequence();
  }

  /** Messages that wait, the head included. Those without a group count as at most 1. */
  public long waiting() {
    return wire.getWaiting();
  }

  /** Failures of the head. */
  public int failures() {
    return wire.getFailures();
  }

  /** Why it waits, for people. */
  public String reason() {
    return wire.getReason();
  }

  /**
   * Since when it waits; empty: not known. For a retrying group, it is the head's first failure if
   * the broker has recorded it, as with {@code retryFor}, and otherwise the last one.
   */
  public Optional<Instant> since() {
    return WireValues.instant(wire.getSinceMs());
  }

  /** When its delay ends; empty: it has none. */
  public Optional<Instant> until() {
    return WireValues.instant(wire.getUntilMs());
  }

  /** Set if the group is blocked. */
  public Optional<UnsentMessages> stuckSend() {
    return WireValues.optional(wire.hasStuckSend(), wire.getStuckSend(), UnsentMessages::new);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof WaitingGroup that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("WaitingGroup", wire);
  }
}
