package seriatim.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static seriatim.client.FakeNode.async;
import static seriatim.client.FakeNode.failure;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import seriatim.proto.v1.BrokerGrpc;
import seriatim.proto.v1.OpenWriterResponse;

class LostSendsTest extends WithFakeNode {
  @Test
  void endsALoopAtAHaltedGroupAndReportsAtTheClose() throws Exception {
    Producer producer = withLoss();
    assertEquals("EARLIER_FAILED", refusal(() -> producer.send(request("2"))));
    assertEquals(1, assertThrows(LostSendsException.class, producer::close).count());
  }

  @Test
  void reportsALossToItsOwnThreadAfterAnotherFlush() throws Exception {
    Producer producer = withLoss();
    assertEquals("UNKNOWN_TOPIC UNKNOWN", failure(CompletableFuture.runAsync(producer::flush)));
    assertEquals(1, assertThrows(LostSendsException.class, producer::flush).count());
    producer.flush();
    producer.close();
  }

  @Test
  void reportsAPendingSendToEachFlush() throws Exception {
    Producer producer = client.producer();
    producer.trySend(request("1"));
    var request = node.nextProduce();
    var flushes =
        List.of(
            new FutureTask<Void>(producer::flush, null),
            new FutureTask<Void>(producer::flush, null));
    flushes.forEach(FakeNode::startUntilBlocked);
    request.refuse("UNKNOWN_TOPIC");
    flushes.forEach(flush -> assertEquals("UNKNOWN_TOPIC UNKNOWN", failure(flush)));
  }

  @Test
  void keepsTheLossesOfAnInterruptedFlush() throws Exception {
    Producer producer = withLoss();
    Thread.currentThread().interrupt();
    assertEquals("CANCELLED", refusal(producer::flush));
    assertTrue(Thread.interrupted());
    assertThrows(LostSendsException.class, producer::close);
  }

  @Test
  void haltsANamedProducerAfterATimeout() throws Exception {
    Producer producer =
        client.producerBuilder().name("n").sendTimeout(Duration.ofMillis(1)).build();
    assertEquals("DEADLINE NOT_APPLIED", failure(producer.send(request("1"))));
    assertEquals("EARLIER_FAILED", refusal(() -> producer.send(request("2"))));
    assertFalse(assertThrows(LostSendsException.class, producer::flush).isRetryable());
  }

  @Test
  void asksForTheLastSequenceOnlyAfterTheRunsOfTheGroup() throws Exception {
    Producer producer = client.producerBuilder().name("n").build();
    producer.send(request("1").withExpectedSequence(3));
    var none =
        OpenWriterResponse.newBuilder()
            .setOpened(true)
            .setProducerId(7)
            .setEpoch(1)
            .addLastProducerSequences(0)
            .build();
    node.next(BrokerGrpc.getOpenWriterMethod()).reply(none);
    node.next(BrokerGrpc.getOpenWriterMethod()).reply(none);
    var request = node.nextProduce();
    var key = new GroupKey("t", "g");
    assertEquals("DEADLINE", refusal(() -> producer.queues.askWhenIdle(key, 0, () -> 0)));
    request.conflict(5);
    assertEquals("SEQUENCE_CONFLICT", refusal(producer::flush));
    assertEquals("EARLIER_FAILED", refusal(() -> producer.send(request("2"))));

    var last = async(() -> producer.lastSequence("t", "g"));
    node.next(BrokerGrpc.getOpenWriterMethod()).reply(none);
    assertEquals(0, last.get());
    producer.send(request("again"));
    assertEquals(List.of("again"), node.nextProduce().values());
  }

  @Test
  void stopsAnInterruptedLoopAtAFullBuffer() {
    Producer producer = client.producerBuilder().bufferBytesMax(400).build();
    producer.send(request("1"));
    Thread.currentThread().interrupt();
    assertEquals("CANCELLED", refusal(() -> producer.send(request("2"))));
    assertTrue(Thread.interrupted());
  }

  @Test
  void retriesOnceWithANewToken() throws Exception {
    var sent = client.producer().send(request("1"));
    node.nextProduce().refuse("UNAUTHENTICATED");
    node.nextProduce().refuse("UNAUTHENTICATED");
    assertEquals("UNAUTHENTICATED NOT_APPLIED", failure(sent));
  }

  @Test
  void completesASendWhoseTelemetryThrowsAnError() throws Exception {
    var broken =
        new Telemetry() {
          @Override
          public SendObservation startSend(SendRequest request) {
            return new SendObservation(
                request.messages(),
                result -> {
                  throw new AssertionError();
                },
                error -> {});
          }
        };
    try (var observed = SeriatimClient.builder(node.endpoint()).telemetry(broken).build()) {
      var sent = observed.producer().send(request("1"));
      node.nextProduce().store();
      assertEquals(1, sent.get().receipts().size());
    }
  }

  @Test
  void leavesOutATraceThatDoesNotFit() throws Exception {
    var large =
        new Telemetry() {
          @Override
          public SendObservation startSend(SendRequest request) {
            return new SendObservation(
                request.withHeader("trace", "x".repeat(200)).messages(), result -> {}, error -> {});
          }
        };
    try (var observed = SeriatimClient.builder(node.endpoint()).telemetry(large).build()) {
      observed.producer().send(request("x".repeat(900)));
      var request = node.nextProduce();
      request.store();
      assertEquals(0, request.request().getMessages(0).getHeadersCount());
    }
  }

  @Test
  void buildsNoProducerOnAClosedClient() {
    client.close();
    assertEquals("CLOSED", refusal(client.producerBuilder()::build));
  }

  @Test
  void reportsAConflictOnlyForTheWaitingForm() throws Exception {
    Producer producer = client.producer();
    var tried = producer.trySend(request("1").withExpectedSequence(3));
    var flush = new FutureTask<Void>(producer::flush, null);
    FakeNode.startUntilBlocked(flush);
    node.nextProduce().conflict(5);
    assertNull(flush.get());
    assertEquals("SEQUENCE_CONFLICT NOT_APPLIED", failure(tried));
    producer.send(request("2").withExpectedSequence(3));
    node.nextProduce().conflict(5);
    assertEquals("SEQUENCE_CONFLICT", refusal(producer::close));
  }

  @Test
  void countsEachSendThatFailsDuringTheCloseAlsoWithACallback() throws Exception {
    Producer producer = client.producer();
    for (int i = 0; i < 4_000; i++) {
      producer.trySend(request("")).handle((result, error) -> error);
      producer.trySend(request(""));
    }
    producer.queues.close();
    node.nextProduce().refuse("UNKNOWN_TOPIC");
    assertEquals(8_000, assertThrows(LostSendsException.class, producer::close).count());
  }

  @Test
  void haltsANamedProducerAfterARefusalAtTheCall() {
    Producer producer = client.producerBuilder().name("n").build();
    assertEquals("MESSAGE_TOO_LARGE", refusal(() -> producer.send(request("x".repeat(9 << 20)))));
    var error = assertThrows(SeriatimException.class, () -> producer.send(request("2")));
    assertTrue(
        error.getMessage().matches("EARLIER_FAILED.*lastSequence.*count.*MESSAGE_TOO_LARGE.*"));
  }

  private Producer withLoss() throws InterruptedException {
    Producer producer = client.producer();
    var sent = producer.send(request("1"));
    node.nextProduce().refuse("UNKNOWN_TOPIC");
    assertEquals("UNKNOWN_TOPIC NOT_APPLIED", failure(sent));
    return producer;
  }
}
