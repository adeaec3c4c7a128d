// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The result of {@link Admin#cancelTimer}. */
public final class CancelTimerResult {
  private final seriatim.proto.v1.CancelTimerResponse wire;

  CancelTimerResult(seriatim.proto.v1.CancelTimerResponse wire) {
    this.wire = wire;
  }

  /**
   * False: the group had no such timer. It may have fired, or an earlier call cancelled it. A step
   * that has not run yet can still set it.
   */
  public boolean cancelled() {
    return wire.getCancelled();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof CancelTimerResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("CancelTimerResult", wire);
  }
}
