package seriatim.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.sdk.testing.junit5.OpenTelemetryExtension;
import io.opentelemetry.sdk.trace.data.SpanData;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import seriatim.client.opentelemetry.OpenTelemetrySupport;

class OpenTelemetryTest extends WithFakeNode {
  @RegisterExtension
  static final OpenTelemetryExtension TELEMETRY = OpenTelemetryExtension.create();

  @BeforeEach
  void start() {
    client =
        SeriatimClient.builder(node.endpoint())
            .telemetry(OpenTelemetrySupport.create(TELEMETRY.getOpenTelemetry()))
            .build();
  }

  @Test
  void carriesATraceFromASendOverItsHandlerIntoAnEmit() throws Exception {
    var sent = client.producer().send(request("1"));
    var request = node.nextProduce();
    request.store();
    sent.get();
    var id = new CompletableFuture<String>();
    client
        .worker("t", "s")
        .start(
            task -> {
              id.complete(task.messageId());
              task.emit("next", "g", Message.of(""));
            });
    var work = node.nextStream();
    work.give(FakeNode.task(1, "g", 1).setMessages(0, request.request().getMessages(0)));
    var emitted = Message.fromWire(work.next().getResults(0).getEffects().getEmits(0).getMessage());

    List<SpanData> spans = TELEMETRY.getSpans();
    assertEquals(List.of("send t", "process t"), spans.stream().map(SpanData::getName).toList());
    assertEquals(spans.get(0).getSpanId(), spans.get(1).getParentSpanId());
    var idKey = AttributeKey.stringKey("messaging.message.id");
    var offsetKey = AttributeKey.longKey("messaging.seriatim.message.offset");
    assertEquals(0L, spans.get(0).getAttributes().get(offsetKey));
    assertNull(spans.get(0).getAttributes().get(idKey));
    assertEquals(id.get(), spans.get(1).getAttributes().get(idKey));
    assertTrue(emitted.header("traceparent").orElseThrow().contains(spans.get(1).getSpanId()));
  }

  @Test
  void givesABatchOneSpanWithoutAGroupOrAPartition() throws Exception {
    client.worker("t", "s").runBatch(batch -> {});
    var work = node.nextStream();
    work.give(BatchTest.batch(1, "a").addParts(FakeNode.task(0, "b", 2).setPartition(1)));
    work.next();
    var attributes = TELEMETRY.getSpans().get(0).getAttributes();
    assertEquals(3L, attributes.get(AttributeKey.longKey("messaging.batch.message_count")));
    assertNull(attributes.get(AttributeKey.stringKey("messaging.seriatim.message.group")));
    assertNull(attributes.get(AttributeKey.stringKey("messaging.destination.partition.id")));
  }

  @Test
  void endsTheSpanOfARefusedSendWithItsCode() {
    assertEquals(
        "MESSAGE_TOO_LARGE", refusal(() -> client.producer().send(request("x".repeat(1_000)))));
    SpanData span = TELEMETRY.getSpans().get(0);
    assertEquals(StatusCode.ERROR, span.getStatus().getStatusCode());
    assertEquals(
        "MESSAGE_TOO_LARGE", span.getAttributes().get(AttributeKey.stringKey("error.type")));
  }

  @Test
  void leavesThePlaceholderOfATimerChangeEmpty() throws Exception {
    client.producer().send(SendRequest.of("t", "g").withTimerCancelled("a"));
    assertEquals(0, node.nextProduce().request().getMessages(0).getHeadersCount());
  }
}
