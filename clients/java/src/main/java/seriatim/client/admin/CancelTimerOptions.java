// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.time.Instant;

/** The optional values of {@link Admin#cancelTimer}. Each has a default. */
public final class CancelTimerOptions {
  private final seriatim.proto.v1.CancelTimerRequest.Builder wire;

  /** Begins with the defaults. */
  public CancelTimerOptions() {
    wire = seriatim.proto.v1.CancelTimerRequest.newBuilder();
  }

  /**
   * Cancels only the timer that has this due time and this {@code subscription}, as ListTimers gave
   * them. empty: all pending timers of this name, whoever has set them. INVALID_REQUEST if several
   * timers fit: those of deleted subscriptions look like a producer's.
   */
  public CancelTimerOptions due(Instant value) {
    wire.setDueMs(WireValues.millis(value));
    return this;
  }

  /**
   * Only with {@code due}: the subscription whose handler has set the timer; empty for a
   * producer's.
   */
  public CancelTimerOptions subscription(String value) {
    wire.setSubscription(WireValues.text(value));
    return this;
  }

  seriatim.proto.v1.CancelTimerRequest.Builder toWire() {
    return wire.clone();
  }
}
