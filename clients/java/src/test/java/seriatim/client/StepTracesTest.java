package seriatim.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import seriatim.proto.v1.Effects;
import seriatim.proto.v1.Emit;

class StepTracesTest {
  private final StepTraces traces =
      new StepTraces(
          new Telemetry() {
            @Override
            public Message emit(Message message) {
              return message.withHeader("baggage", "b".repeat(1_000));
            }
          });

  @Test
  void leavesTheTraceOutOfAFullTimer() {
    assertEquals(1, traces.ofTimer(Message.of("")).getHeadersCount());
    assertEquals(0, traces.ofTimer(Message.of(new byte[1_500])).getHeadersCount());
    Message full = Message.of("");
    for (int i = 0; i < 62; i++) {
      full = full.withHeader("h", "");
    }
    assertEquals(62, traces.ofTimer(full).getHeadersCount());
  }

  @Test
  void takesTheTracesOutOfAFullStep() {
    Message message = Message.of(new byte[1_500]).withHeader("own", "1");
    var traced = Effects.newBuilder();
    var plain = Effects.newBuilder();
    for (int i = 0; i < 1_000; i++) {
      traced.addEmits(Emit.newBuilder().setMessage(traces.ofEmit(message, "g")));
      plain.addEmits(Emit.newBuilder().setMessage(message.toWire("g")));
    }
    assertEquals(2, traced.getEmits(0).getMessage().getHeadersCount());
    assertTrue(plain.build().equals(traces.fit(traced.build())));
  }
}
