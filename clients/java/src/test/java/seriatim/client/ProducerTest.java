package seriatim.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static seriatim.client.FakeNode.failure;

import io.grpc.Deadline;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ProducerTest extends WithFakeNode {
  private Producer producer;

  @BeforeEach
  void start() {
    producer = client.producer();
  }

  @Test
  void repeatsARunUnchangedAndBatchesTheSendsBehindIt() throws Exception {
    send("1");
    var first = node.nextProduce();
    send("2");
    var last = send("3");
    first.loseAnswer();
    var retry = node.nextProduce();
    assertEquals(first.request(), retry.withoutAges());
    retry.store();
    var next = node.nextProduce();
    assertEquals(List.of("2", "3"), next.values());
    assertEquals(List.of(2L), next.request().getRunSequencesList());
    next.store();
    assertEquals(List.of(new Receipt(0, 1, 2)), last.get().receipts());
  }

  @Test
  void givesALargeRequestTimeForItsBytesAfterATimeout() throws Exception {
    node.messageBytesMax = 1_000_000;
    producer = client.producer();
    var sent = send("a".repeat(640 * 1024));
    var first = node.nextProduce();
    assertTrue(first.deadline().isBefore(Deadline.after(4, TimeUnit.SECONDS)));
    var least = Deadline.after(15, TimeUnit.SECONDS);
    first.answer().onError(Status.DEADLINE_EXCEEDED.asException());
    var retry = node.nextProduce();
    retry.store();
    sent.get();
    assertTrue(least.isBefore(retry.deadline()));
  }

  @Test
  void haltsAGroupUntilItIsResumed() throws Exception {
    var first = send("1");
    var request = node.nextProduce();
    var behind = send("2");
    request.refuse("UNKNOWN_TOPIC");
    assertEquals("UNKNOWN_TOPIC NOT_APPLIED", failure(first));
    assertEquals("EARLIER_FAILED NOT_APPLIED", failure(behind));
    var refused = send("3");
    assertEquals("EARLIER_FAILED NOT_APPLIED", failure(refused));
    for (var future : List.of(behind, refused)) {
      var error = future.handle((result, thrown) -> SeriatimException.from(thrown)).get();
      assertFalse(error.isRetryable());
    }
    producer.resumeGroup("t", "g");
    send("4");
    var resumed = node.nextProduce();
    assertEquals(List.of("4"), resumed.values());
    assertEquals(List.of(1L), resumed.request().getRunSequencesList());
  }

  @Test
  void reportsAConflictAndTakesNewSends() throws Exception {
    var conditional =
        producer.trySend(SendRequest.of("t", "g", Message.of("1")).withExpectedSequence(4));
    var request = node.nextProduce();
    assertEquals(List.of(5L), request.request().getRunExpectedSequencesList());
    request.conflict(7);
    var error =
        (SeriatimException) assertThrows(ExecutionException.class, conditional::get).getCause();
    assertEquals(7, error.currentSequence());
    send("2");
    assertEquals(List.of("2"), node.nextProduce().values());
  }

  @Test
  void takesANewIdOnlyIfNoAttemptMightHaveStoredTheRun() throws Exception {
    var sent = send("1");
    var first = node.nextProduce();
    first.refuse("WRITER_UNKNOWN");
    var second = node.nextProduce();
    assertTrue(second.request().getProducerId() > first.request().getProducerId());
    second.loseAnswer();
    node.nextProduce().refuse("WRITER_UNKNOWN");
    assertEquals("WRITER_UNKNOWN UNKNOWN", failure(sent));
  }

  @Test
  void haltsAGroupWhenTheRetryOfASendThatTimedOutIsTooLate() throws Exception {
    producer = client.producerBuilder().sendTimeout(Duration.ofMillis(300)).buildConnected();
    while (!failure(send("1")).equals("DEADLINE UNKNOWN")) {
      Thread.yield();
    }
    node.nextProduce().loseAnswer();
    node.nextProduce().refuse("WRITER_UNKNOWN");
    // On a busy machine, a send can time out before the refusal arrives.
    String next = failure(send("2"));
    while (next.equals("DEADLINE NOT_APPLIED")) {
      next = failure(send("2"));
    }
    assertEquals("EARLIER_FAILED NOT_APPLIED", next);
  }

  @Test
  void knowsThatALostAttemptIsNotStoredOnlyIfTheGroupHasPassedIt() throws Exception {
    var passed =
        producer.trySend(SendRequest.of("t", "passed", Message.of("")).withExpectedSequence(4));
    node.nextProduce().loseAnswer();
    node.nextProduce().conflict(5);
    assertEquals("SEQUENCE_CONFLICT NOT_APPLIED", failure(passed));
    var ahead =
        producer.trySend(SendRequest.of("t", "ahead", Message.of("")).withExpectedSequence(4));
    node.nextProduce().loseAnswer();
    node.nextProduce().conflict(3);
    assertEquals("SEQUENCE_CONFLICT UNKNOWN", failure(ahead));
  }

  @Test
  void keepsTheConnectionThatHasReplacedTheOneOfAFailedRequest() throws Exception {
    send("1");
    var request = node.nextProduce();
    client.connections.shared().channel.shutdown();
    var replacement = client.connections.shared();
    request.loseLeader();
    node.nextProduce();
    assertFalse(replacement.channel.isShutdown());
  }

  @Test
  void storesPendingSendsWhenOnlyTheClientIsClosed() throws Exception {
    send("1");
    var first = node.nextProduce();
    var last = send("2");
    var closing = new Thread(client::close);
    closing.start();
    while (closing.isAlive() && closing.getState() != Thread.State.WAITING) {
      Thread.yield();
    }
    assertEquals("CLOSED", refusal(() -> send("3")));
    first.store();
    node.nextProduce().store();
    closing.join();
    assertEquals(1, last.getNow(null).receipts().size());
  }

  @Test
  void logsAFailureThatNobodyWaitsFor() throws Exception {
    var lines = new ConcurrentLinkedQueue<String>();
    var logger = Logger.getLogger("seriatim.client");
    logger.setFilter(entry -> lines.add(new SimpleFormatter().formatMessage(entry)));
    try {
      send("typo", "order-17", Message.of(""));
      var request = node.nextProduce();
      var closed = new FutureTask<Void>(producer::close, null);
      FakeNode.startUntilBlocked(closed);
      request.refuse("UNKNOWN_TOPIC");
      assertEquals("UNKNOWN_TOPIC UNKNOWN", failure(closed));
    } finally {
      logger.setFilter(null);
    }
    assertTrue(
        lines.stream().anyMatch(line -> line.matches(".*typo.*order-17.*UNKNOWN_TOPIC.*")),
        lines::toString);
  }

  @Test
  void refusesTextThatUtf8CannotHold() {
    assertEquals("INVALID_MESSAGE", refusal(() -> Message.of("a\ud800")));
    assertEquals("INVALID_MESSAGE", refusal(() -> Message.of("").withHeader("name", "\udc00")));
    assertEquals("?\ud83d\ude00", Message.of("?\ud83d\ude00").text());
  }

  @Test
  void keepsARunThatTimedOutAheadOfLaterSends() throws Exception {
    producer.close();
    producer = client.producerBuilder().sendTimeout(Duration.ofMillis(300)).buildConnected();
    // On a busy machine, a send can time out before it leaves.
    while (!failure(send("1")).equals("DEADLINE UNKNOWN")) {
      Thread.yield();
    }
    var first = node.nextProduce();
    assertEquals("DEADLINE NOT_APPLIED", failure(send("2")));
    first.loseAnswer();
    assertEquals(first.request(), node.nextProduce().withoutAges());
  }

  @Test
  void givesASendWithTimersItsOwnRunAndRepeatsIt() throws Exception {
    send("1");
    var first = node.nextProduce();
    send("2");
    var scheduled = schedule("x");
    send("3");
    first.store();
    node.nextProduce().store();
    var lost = node.nextProduce();
    assertEquals(List.of(""), lost.values());
    assertTrue(lost.request().getTimers(0).getTimersOnly());
    assertEquals("g", lost.request().getTimers(0).getGroup());
    lost.loseAnswer();
    var retry = node.nextProduce();
    assertEquals(lost.request(), retry.withoutAges());
    retry.store();
    assertEquals(List.of(), scheduled.get().receipts());
    assertEquals(List.of(4L), node.nextProduce().request().getRunSequencesList());
  }

  @Test
  void refusesATimerNameWithALoneSurrogate() {
    assertEquals("INVALID_TIMER", refusal(() -> schedule("\ud800")));
  }

  private CompletableFuture<SendResult> schedule(String name) {
    return producer.trySend(
        SendRequest.of("t", "g").withTimer(name, Duration.ofMillis(1), Message.of("")));
  }

  @Test
  void failsOnlyTheGroupThatTheNodeRefuses() throws Exception {
    refuseOneOfTwoGroups("INVALID_MESSAGE");
  }

  @Test
  void failsOnlyTheGroupWithAnInvalidTimer() throws Exception {
    refuseOneOfTwoGroups("INVALID_TIMER");
  }

  private void refuseOneOfTwoGroups(String code) throws Exception {
    // While all requests are in flight, the next two groups have to share one.
    var blockers = new ArrayList<FakeNode.Produce>();
    for (int i = 0; i < 4; i++) {
      send("t", "blocker-" + i, Message.of(""));
      blockers.add(node.nextProduce());
    }
    var bad = send("t", "bad", Message.of("bad"));
    var good = send("t", "good", Message.of("good"));
    blockers.get(0).store();
    var shared = node.nextProduce();
    assertEquals(List.of("bad", "good"), shared.values());
    blockers.subList(1, 4).forEach(FakeNode.Produce::store);
    shared.refuse(code);
    for (int i = 0; i < 2; i++) {
      var alone = node.nextProduce();
      if (alone.values().contains("bad")) {
        alone.refuse(code);
      } else {
        alone.store();
      }
    }
    assertEquals(code + " NOT_APPLIED", failure(bad));
    assertEquals(1, good.get().receipts().size());
  }

  @Test
  void letsACallbackWaitForALaterSendAndCloseTheProducer() throws Exception {
    var chain = send("1").thenApply(result -> send("2").join()).thenRun(producer::close);
    node.nextProduce().store();
    node.nextProduce().store();
    chain.get();
    assertEquals("CLOSED", refusal(() -> send("3")));
  }

  @Test
  void takesANewIdWhenItForgetsIdleGroups() throws Exception {
    long firstId = 0;
    for (int round = 0; round < 6; round++) {
      var sends = new ArrayList<CompletableFuture<?>>();
      for (int i = 0; i < 10_000; i++) {
        sends.add(send("t", round + "-" + i, Message.of("")));
      }
      // A slow answer makes the producer repeat a request, so a count of messages ends early.
      var all = CompletableFuture.allOf(sends.toArray(CompletableFuture<?>[]::new));
      while (!all.isDone()) {
        var request = node.produces.poll(10, java.util.concurrent.TimeUnit.MILLISECONDS);
        if (request == null) {
          continue;
        }
        if (firstId == 0) {
          firstId = request.request().getProducerId();
        }
        request.store();
      }
      all.join();
    }
    send("t", "0-0", Message.of(""));
    var again = node.nextProduce().request();
    assertNotEquals(firstId, again.getProducerId());
    assertEquals(List.of(1L), again.getRunSequencesList());
  }

  @Test
  void refusesBadSendsBeforeItReturns() {
    var message = Message.of("");
    assertEquals("MESSAGE_TOO_LARGE", refusal(() -> send("x".repeat(1_000))));
    assertEquals("INVALID_GROUP", refusal(() -> send("t", "", message)));
    assertEquals("INVALID_GROUP", refusal(() -> send("t", "\ud800", message)));
    assertEquals("INVALID_MESSAGE", refusal(() -> send("t", "g", message.withHeader("", ""))));
    assertEquals("INVALID_ARGUMENT", refusal(() -> send("t", "g")));
    assertEquals(
        "INVALID_ARGUMENT",
        refusal(
            () -> producer.trySend(SendRequest.of("t", "g", message).withExpectedSequence(-1))));
    var many = Collections.nCopies(1_001, message).toArray(Message[]::new);
    assertEquals("BATCH_TOO_LARGE", refusal(() -> send("t", "g", many)));
  }

  @Test
  void freesItsBufferWhenASendIsStored() throws Exception {
    producer.close();
    producer = client.producerBuilder().bufferBytesMax(400).buildConnected();
    var first = send("1");
    assertEquals("BUFFER_FULL", refusal(() -> send("2")));
    node.nextProduce().store();
    first.get();
    send("3");
    assertEquals(List.of("3"), node.nextProduce().values());
  }

  private CompletableFuture<SendResult> send(String value) {
    return send("t", "g", Message.of(value));
  }

  private CompletableFuture<SendResult> send(String topic, String group, Message... messages) {
    return producer.trySend(SendRequest.of(topic, group, messages));
  }
}
