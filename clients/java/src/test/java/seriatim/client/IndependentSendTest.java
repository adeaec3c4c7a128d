package seriatim.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static seriatim.client.FakeNode.failure;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import seriatim.proto.v1.BrokerGrpc;
import seriatim.proto.v1.OpenWriterResponse;

class IndependentSendTest extends WithFakeNode {
  private static final long SHORT_TIMEOUT_MS = 20_000;

  private Producer producer;

  @BeforeEach
  void start() {
    producer = client.producer();
  }

  @Test
  void failsAloneAndLeavesItsSequenceToTheNextSend() throws Exception {
    producer.send(request("first"));
    var first = node.nextProduce();
    producer.send(request("before"));
    var bad = producer.trySend(request("bad").independent());
    producer.send(request("behind"));
    first.store();
    expect("before").store();
    expect("bad").refuse("INVALID_MESSAGE");
    assertEquals("INVALID_MESSAGE NOT_APPLIED", failure(bad));
    var behind = expect("behind");
    assertEquals(3, behind.request().getRunSequences(0));
    behind.store();
    producer.send(request("later"));
    expect("later").store();
    producer.close();
  }

  @Test
  void passesAFailureAndAHaltWhichStaysForOrderedSends() throws Exception {
    producer.trySend(request("bad"));
    var bad = node.nextProduce();
    producer.send(request("waiting").independent());
    var ordered = producer.trySend(request("ordered"));
    bad.refuse("INVALID_MESSAGE");
    assertEquals("EARLIER_FAILED NOT_APPLIED", failure(ordered));
    expect("waiting").store();
    var later = producer.send(request("later").independent());
    expect("later").store();
    later.get();
    assertEquals("EARLIER_FAILED", refusal(() -> producer.send(request("halted"))));
  }

  @Test
  void leavesItsIdentityIfItEndsInDoubt() throws Exception {
    var doubtful = producer.send(request("doubtful").independent());
    producer.send(request("behind"));
    expect("doubtful").loseAnswer();
    var retry = expect("doubtful");
    retry.refuse("PERMISSION_DENIED");
    assertEquals("PERMISSION_DENIED UNKNOWN", failure(doubtful));
    var behind = expect("behind");
    assertTrue(behind.request().getProducerId() > retry.request().getProducerId());
    behind.store();
    assertEquals(1, assertThrows(LostSendsException.class, producer::close).count());
  }

  @Test
  void timesOutAloneInFlightAndInTheQueue() throws Exception {
    var inFlight = sendWithShortTimeout(request("in flight").independent());
    var first = node.nextProduce();
    var queued = sendWithShortTimeout(request("queued").independent());
    producer.send(request("behind"));
    producer.queues.expire(Timing.nowMs() + SHORT_TIMEOUT_MS);
    assertEquals("DEADLINE UNKNOWN", failure(inFlight));
    assertEquals("DEADLINE NOT_APPLIED", failure(queued));
    first.refuse("NO_LEADER");
    expect("behind");
  }

  @Test
  void outlastsAnOrderedSendThatTimesOutBeforeIt() throws Exception {
    producer.send(request("first"));
    var first = node.nextProduce();
    sendWithShortTimeout(request("late"));
    producer.send(request("independent").independent());
    var ordered = producer.send(request("ordered"));
    producer.queues.expire(Timing.nowMs() + SHORT_TIMEOUT_MS);
    assertEquals("EARLIER_FAILED NOT_APPLIED", failure(ordered));
    first.store();
    expect("independent");
  }

  @Test
  void haltsNoNamedProducer() throws Exception {
    producer = client.producerBuilder().name("n").build();
    assertEquals(
        "MESSAGE_TOO_LARGE",
        refusal(() -> producer.send(request("x".repeat(9 << 20)).independent())));
    var bad = producer.send(request("bad").independent());
    var opened =
        OpenWriterResponse.newBuilder()
            .setOpened(true)
            .setProducerId(7)
            .setEpoch(1)
            .addLastProducerSequences(0)
            .build();
    node.next(BrokerGrpc.getOpenWriterMethod()).reply(opened);
    node.next(BrokerGrpc.getOpenWriterMethod()).reply(opened);
    expect("bad").refuse("INVALID_MESSAGE");
    assertEquals("INVALID_MESSAGE NOT_APPLIED", failure(bad));
    producer.send(request("next"));
    expect("next");
  }

  @Test
  void failsNoFlushOfAnotherThread() throws Exception {
    var bad = producer.send(request("bad").independent());
    var flush = new FutureTask<Void>(producer::flush, null);
    FakeNode.startUntilBlocked(flush);
    expect("bad").refuse("INVALID_MESSAGE");
    flush.get();
    assertTrue(bad.isCompletedExceptionally());
    CompletableFuture.runAsync(producer::flush, Threads.POOL).get();
    assertEquals(1, assertThrows(LostSendsException.class, producer::flush).count());
    assertEquals(1, assertThrows(LostSendsException.class, producer::close).count());
  }

  @Test
  void keepsItsFirstReceiptOutOfTheReportOfLostSends() throws Exception {
    producer.send(request("bad").withId("a").independent());
    expect("bad").refuse("ID_REUSED", Headers.FIRST_RECEIPT, "1:2:3:4");
    assertTrue(assertThrows(LostSendsException.class, producer::close).firstReceipt().isEmpty());
  }

  @Test
  void staysIndependentInEachCopy() {
    SendRequest copy =
        request("")
            .independent()
            .withId("a")
            .withExpectedSequence(1)
            .withHeader("b", "")
            .withTimerCancelled("c");
    assertTrue(copy.isIndependent);
  }

  private FakeNode.Produce expect(String value) throws InterruptedException {
    var produce = node.nextProduce();
    assertEquals(List.of(value), produce.values());
    return produce;
  }

  private CompletableFuture<SendResult> sendWithShortTimeout(SendRequest request) {
    var future = new CompletableFuture<SendResult>();
    var encoder = new SendEncoder(new SendLimits(client.connections, 30_000));
    var caller =
        new Caller(Caller.Kind.TRYING, future, future::complete, Timing.nowMs() + SHORT_TIMEOUT_MS);
    producer.queues.add(encoder.encode(request, caller, null));
    return future;
  }
}
