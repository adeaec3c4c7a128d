package seriatim.client;

import java.util.IdentityHashMap;
import java.util.Map;
import java.util.function.Consumer;
import seriatim.proto.v1.Effects;

/** Adds the trace to a step's messages, unless it might make a valid step too large. */
final class StepTraces {
  // The limits of a message, less the space for its group.
  private static final int TIMER_BYTES_MAX = (2 << 10) - 260;
  private static final int EMIT_BYTES_MAX = (1 << 20) - 260;

  /** The broker adds two headers to a timer's message. */
  private static final int TIMER_HEADERS_MAX = SendEncoder.HEADERS_MAX - 2;

  private static final int STEP_BYTES_MAX = 2 << 20;

  private final Telemetry telemetry;

  /** The messages as the handler gave them, by their traced forms. Null while there are none. */
  private Map<seriatim.proto.v1.Message, Message> untraced;

  StepTraces(Telemetry telemetry) {
    this.telemetry = telemetry;
  }

  seriatim.proto.v1.Message ofEmit(Message message, String group) {
    return traced(message, group, EMIT_BYTES_MAX, SendEncoder.HEADERS_MAX);
  }

  seriatim.proto.v1.Message ofTimer(Message message) {
    return traced(message, "", TIMER_BYTES_MAX, TIMER_HEADERS_MAX);
  }

  /** Takes all traces out again if the step exceeds its limit. */
  Effects fit(Effects effects) {
    if (untraced == null || effects.getSerializedSize() <= STEP_BYTES_MAX) {
      return effects;
    }
    Effects.Builder plain = effects.toBuilder();
    plain.getEmitsBuilderList().forEach(emit -> restore(emit.getMessage(), emit::setMessage));
    plain.getTimersBuilderList().forEach(timer -> restore(timer.getMessage(), timer::setMessage));
    return plain.build();
  }

  private void restore(seriatim.proto.v1.Message traced, Consumer<seriatim.proto.v1.Message> set) {
    Message given = untraced.get(traced);
    if (given != null) {
      set.accept(given.toWire(traced.getMessageGroup()));
    }
  }

  private seriatim.proto.v1.Message traced(
      Message message, String group, int bytesMax, int headersMax) {
    Message traced = telemetry.emit(message);
    if (traced == message
        || traced.headers().size() > headersMax
        || traced.toWire("").getSerializedSize() > bytesMax) {
      return message.toWire(group);
    }
    if (untraced == null) {
      untraced = new IdentityHashMap<>();
    }
    seriatim.proto.v1.Message wire = traced.toWire(group);
    untraced.put(wire, message);
    return wire;
  }
}
