// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.util.List;

/** The result of {@link Admin#listTimers}. */
public final class ListTimersResult {
  private final seriatim.proto.v1.ListTimersResponse wire;

  ListTimersResult(seriatim.proto.v1.ListTimersResponse wire) {
    this.wire = wire;
  }

  /** The timers. */
  public List<PendingTimer> timers() {
    return WireValues.list(wire.getTimersList(), PendingTimer::new);
  }

  /** The number of all pending timers of the group or the topic. */
  public long total() {
    return wire.getTotal();
  }

  /** The topic has the setting {@code holdTimers}, so none of them fires. */
  public boolean held() {
    return wire.getHeld();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ListTimersResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("ListTimersResult", wire);
  }
}
