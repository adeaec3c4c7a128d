package seriatim.client;

import com.google.protobuf.ByteString;
import seriatim.proto.v1.Effects;
import seriatim.proto.v1.TimerChange;

/** Carries the state from step to step, in a delivery with steps ahead. */
final class StepChain {
  /** No further step starts after effects of this size. */
  private static final int BYTES_MAX = 1 << 20;

  /** No node takes a larger state or reply. */
  private static final int VALUE_BYTES_MAX = 64 << 10;

  private static final int TIMER_BYTES_MAX = 2 << 10;

  private final long timerHorizonMs;
  private final long firstTimestampMs;
  private ByteString state;
  private int bytes;

  StepChain(seriatim.proto.v1.Task wire) {
    this.timerHorizonMs = wire.getTimerHorizonMs();
    this.firstTimestampMs = wire.getTimestampsMs(0);
    this.state = wire.getState();
  }

  /** Returns the state that the next step begins with. */
  ByteString state() {
    return state;
  }

  /** Takes the state after a step, and tells whether the next step may start. */
  boolean follow(Effects effects) {
    if (effects.getClearsState() || !effects.getState().isEmpty()) {
      state = effects.getState();
    }
    bytes += effects.getSerializedSize();
    for (TimerChange timer : effects.getTimersList()) {
      long earliestDueMs =
          timer.getAtMs() > 0 ? timer.getAtMs() : firstTimestampMs + timer.getAfterMs();
      if (!timer.getCancel() && earliestDueMs <= timerHorizonMs) {
        return false;
      }
    }
    return bytes < BYTES_MAX && !hasOversizedPart(effects);
  }

  /** Tells whether the node will fail the step for the size of one effect. */
  private static boolean hasOversizedPart(Effects effects) {
    for (var reply : effects.getRepliesList()) {
      if (reply.getValue().size() > VALUE_BYTES_MAX) {
        return true;
      }
    }
    for (TimerChange timer : effects.getTimersList()) {
      if (timer.getMessage().getSerializedSize() > TIMER_BYTES_MAX) {
        return true;
      }
    }
    return effects.getState().size() > VALUE_BYTES_MAX;
  }
}
