package seriatim.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static seriatim.client.FakeNode.async;
import static seriatim.client.FakeNode.failure;
import static seriatim.client.FakeNode.startUntilBlocked;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import seriatim.proto.v1.BrokerGrpc;
import seriatim.proto.v1.CancelResult;
import seriatim.proto.v1.MessageStatus;
import seriatim.proto.v1.OpenWriterResponse;

class SendRequestTest extends WithFakeNode {
  private Producer producer;

  @BeforeEach
  void start() {
    producer = client.producer();
  }

  @Test
  void waitsForSpaceAndKeepsTheOrderOfItsCallers() throws Exception {
    producer = client.producerBuilder().bufferBytesMax(400).build();
    producer.send(request("1"));
    var first = node.nextProduce();
    Thread larger = startUntilBlocked(() -> producer.send(request("x".repeat(900))));
    Thread smaller = startUntilBlocked(() -> producer.send(request("3")));
    assertTrue(larger.isAlive() && smaller.isAlive());
    assertEquals("BUFFER_FULL", refusal(() -> producer.trySend(request("4"))));
    first.store();
    larger.join();
    var next = node.nextProduce();
    assertEquals(List.of("x".repeat(900), "3"), next.values());
    next.store();
    smaller.join();
  }

  @Test
  void letsACallbackWaitForSpaceAndFlush() throws Exception {
    producer = client.producerBuilder().bufferBytesMax(400).build();
    var chain =
        producer
            .send(request("1"))
            .thenRun(
                () -> {
                  producer.send(request("2"));
                  producer.send(request("3"));
                  producer.flush();
                });
    var values = new ArrayList<String>();
    while (values.size() < 3) {
      var request = node.nextProduce();
      values.addAll(request.values());
      request.store();
    }
    chain.get();
    assertEquals(List.of("1", "2", "3"), values);
  }

  @Test
  void flushesOnlyTheEarlierSends() throws Exception {
    var earlier = producer.send(request("1"));
    var request = node.nextProduce();
    Thread flushing = startUntilBlocked(producer::flush);
    assertTrue(flushing.isAlive());
    var later = producer.send(request("2"));
    request.store();
    flushing.join();
    assertTrue(earlier.isDone());
    assertFalse(later.isDone());
  }

  @Test
  void reportsTheSendsThatFailDuringTheCloseOnce() throws Exception {
    producer.send(request("1"));
    var request = node.nextProduce();
    producer.send(request("2"));
    var closed = new FutureTask<Void>(client::close, null);
    startUntilBlocked(closed);
    request.refuse("UNKNOWN_TOPIC");
    var lost = (LostSendsException) assertThrows(ExecutionException.class, closed::get).getCause();
    assertEquals(2, lost.count());
    assertEquals(ErrorCode.UNKNOWN_TOPIC, lost.errorCode());
    producer.close();
  }

  @Test
  void closesQuietlyAfterAKnownFailureAndAConflict() throws Exception {
    var known = producer.trySend(SendRequest.of("t", "other", Message.of("")));
    node.nextProduce().refuse("UNKNOWN_TOPIC");
    assertEquals("UNKNOWN_TOPIC NOT_APPLIED", failure(known));
    var conditional = producer.trySend(request("").withExpectedSequence(3));
    producer.queues.close();
    node.nextProduce().conflict(5);
    producer.close();
    assertEquals(
        ErrorCode.SEQUENCE_CONFLICT,
        SeriatimException.from(assertThrows(CompletionException.class, conditional::join))
            .errorCode());
  }

  @Test
  void usesNoSequenceForTheRepeatOfAnId() throws Exception {
    var repeat = producer.send(request("1").withId("pay"));
    var request = node.nextProduce();
    assertEquals(List.of("pay"), request.request().getRunIdsList());
    request.store(
        response -> response.addStatuses(MessageStatus.MESSAGE_STATUS_REPEAT).addRouteEpochs(5));
    assertTrue(repeat.get().isDuplicate());
    assertEquals(new GroupPosition(5, 1), repeat.get().position());
    producer.send(request("2"));
    var next = node.nextProduce().request();
    assertEquals(List.of(1L), next.getRunSequencesList());
    assertEquals(0, next.getRunIdsCount());
  }

  @Test
  void takesNewSendsAfterAReusedId() throws Exception {
    var reused = producer.send(request("1").withId("pay"));
    node.nextProduce().refuse("ID_REUSED");
    assertEquals("ID_REUSED NOT_APPLIED", failure(reused));
    producer.send(request("2"));
    assertEquals(List.of("2"), node.nextProduce().values());
  }

  @Test
  void leavesTheLateRetryToTheNode() throws Exception {
    producer.send(request("1"));
    var first = node.nextProduce();
    assertEquals(0, first.request().getRunAgesMsCount());
    first.loseAnswer();
    var retry = node.nextProduce().request();
    assertTrue(retry.getRunAgesMs(0) > 0);
    assertEquals(List.of(0L), retry.getRunExpectedSequencesList());
  }

  @Test
  void retriesANewCodeIfTheNodeSaysSo() throws Exception {
    var sent = producer.send(request("1"));
    node.nextProduce().refuse("NEW_TROUBLE", Headers.RETRY, "yes");
    node.nextProduce().refuse("NEW_TROUBLE");
    assertEquals("NEW_TROUBLE NOT_APPLIED", failure(sent));
    assertEquals(ErrorCode.UNRECOGNIZED, ErrorCode.of("NEW_TROUBLE"));
  }

  @Test
  void failsOnlyTheRunThatTheNodeNames() throws Exception {
    var futures = new ArrayList<CompletableFuture<SendResult>>();
    synchronized (producer.queues) { // So they share a request.
      List.of("a", "b", "c")
          .forEach(
              name -> futures.add(producer.trySend(SendRequest.of("t", name, Message.of(name)))));
    }
    node.nextProduce().refuse("INVALID_TIMER", Headers.RUN, "1");
    assertEquals("INVALID_TIMER NOT_APPLIED", failure(futures.get(1)));
    assertEquals(List.of("a", "c"), node.nextProduce().values());
  }

  @Test
  void getsTheFirstReceiptOfEachReusedIdIfTheNodeNamesNoRun() throws Exception {
    var futures = new ArrayList<CompletableFuture<SendResult>>();
    synchronized (producer.queues) { // So they share a request.
      for (String group : List.of("a", "b")) {
        futures.add(producer.trySend(SendRequest.of("t", group, Message.of("")).withId("key")));
      }
    }
    node.nextProduce().refuse("ID_REUSED");
    node.nextProduce().refuse("ID_REUSED", Headers.FIRST_RECEIPT, "1:2:3:4");
    node.nextProduce().refuse("ID_REUSED", Headers.FIRST_RECEIPT, "1:2:3:4");
    for (var future : futures) {
      var error = future.handle((result, thrown) -> SeriatimException.from(thrown)).get();
      assertTrue(error.firstReceipt().isPresent());
    }
  }

  @Test
  void saysWhetherACancelHasFoundItsTimer() throws Exception {
    var sent =
        producer.send(SendRequest.of("t", "g").withTimerCancelled("a").withTimerCancelled("b"));
    var request = node.nextProduce();
    assertTrue(request.request().getTimers(0).getTimersOnly());
    request.store(
        response ->
            response
                .addCancelResults(CancelResult.CANCEL_RESULT_CANCELLED)
                .addCancelResults(CancelResult.CANCEL_RESULT_NOT_PENDING));
    assertEquals(List.of(), sent.get().receipts());
    assertEquals(Optional.of(true), sent.get().timerCancelled("a"));
    assertEquals(Optional.of(false), sent.get().timerCancelled("b"));
  }

  @Test
  void continuesAfterTheLastSequenceOfItsNameUntilItIsFenced() throws Exception {
    producer = client.producerBuilder().name("importer").build();
    var last = async(() -> producer.lastSequence("t", "g"));
    node.next(BrokerGrpc.getOpenWriterMethod())
        .reply(OpenWriterResponse.newBuilder().setEpoch(2).build());
    var opening = node.next(BrokerGrpc.getOpenWriterMethod());
    assertEquals(2, opening.request().getPreviousEpoch());
    opening.reply(
        OpenWriterResponse.newBuilder().setOpened(true).setProducerId(7).setEpoch(3).build());
    var forty = OpenWriterResponse.newBuilder().addLastProducerSequences(40).build();
    node.next(BrokerGrpc.getOpenWriterMethod()).reply(forty);
    assertEquals(40, last.get());

    var sent = producer.send(request("41"));
    node.next(BrokerGrpc.getOpenWriterMethod()).reply(forty);
    var request = node.nextProduce();
    assertEquals(List.of(41L), request.request().getRunSequencesList());
    assertEquals(3, request.request().getProducerEpoch());
    request.refuse("PRODUCER_FENCED");
    assertEquals("PRODUCER_FENCED NOT_APPLIED", failure(sent));
  }

  @Test
  void knowsThatNothingIsStoredIfNoNodeWasReachable() {
    node.close();
    try (var offline = SeriatimClient.builder(closedEndpoint()).build()) {
      var sent =
          offline
              .producerBuilder()
              .sendTimeout(Duration.ofMillis(100))
              .build()
              .trySend(request("1"));
      assertEquals("DEADLINE NOT_APPLIED", failure(sent));
    }
  }

  private String closedEndpoint() {
    return client.connections.endpoints.address(0);
  }
}
