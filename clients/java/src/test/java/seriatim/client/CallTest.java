package seriatim.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static seriatim.client.FakeNode.async;
import static seriatim.client.FakeNode.failure;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import seriatim.client.serde.JsonSerde;
import seriatim.client.serde.Serde;
import seriatim.proto.v1.AwaitRepliesRequest;
import seriatim.proto.v1.AwaitRepliesResponse;
import seriatim.proto.v1.CallAnswer;
import seriatim.proto.v1.FirstReceipt;
import seriatim.proto.v1.PartitionError;
import seriatim.proto.v1.SubscriptionsGrpc;
import seriatim.proto.v1.TaskOutcome;

class CallTest extends WithFakeNode {
  private static final CallReceipt RECEIPT = new CallReceipt("t", "g", 0, 0, 1, 0);

  private Producer producer;

  @BeforeEach
  void start() {
    producer = client.producer();
  }

  @Test
  void storesOnceAndWaitsAgainAfterABrokenStream() throws Exception {
    var reply = call(Duration.ofSeconds(30));
    var request = node.nextProduce();
    assertFalse(request.request().getRunIds(0).isEmpty());
    request.store();
    nextWait().loseAnswer();
    answer(CallAnswer.newBuilder().setCode("NO_LEADER"));
    answer(CallAnswer.newBuilder().setReply(ByteString.copyFromUtf8("yes")));
    assertEquals("yes", reply.get());
    assertNull(node.produces.poll());
  }

  @Test
  void givesTheReceiptIfTheMessageIsStoredWithoutAReply() throws Exception {
    var reply = call(Duration.ofSeconds(30));
    node.nextProduce().store();
    answer(CallAnswer.newBuilder().setCode("GROUP_BLOCKED"));
    var error = (CallException) assertThrows(ExecutionException.class, reply::get).getCause();
    assertEquals(ErrorCode.GROUP_BLOCKED, error.errorCode());
    assertEquals(RECEIPT, error.receipt());
  }

  @Test
  void givesNoReceiptIfTheSendFails() throws Exception {
    var reply = call(Duration.ofSeconds(30));
    node.nextProduce().refuse("ID_REUSED");
    assertEquals("ID_REUSED NOT_APPLIED", failure(reply));
  }

  @Test
  void sendsNothingToASubscriptionThatCannotReply() throws Exception {
    var started = async(() -> producer.callAsync(request(""), "s", Serde.string()));
    nextWait().refuse("INVALID_SUBSCRIPTION");
    assertEquals("INVALID_SUBSCRIPTION NOT_APPLIED", failure(started.get()));
    producer.flush();
    assertNull(node.produces.poll());
  }

  @Test
  void endsAWaitThatNoNodeAnswers() {
    var reply = producer.awaitReplyAsync(RECEIPT, "s", Serde.string(), Duration.ofMillis(1));
    assertEquals("DEADLINE UNKNOWN", failure(reply));
    assertInstanceOf(
        CallException.class, assertThrows(CompletionException.class, reply::join).getCause());
  }

  @Test
  void reportsAReplyThatItCannotDeserialize() throws Exception {
    var reply =
        producer.awaitReplyAsync(RECEIPT, "s", JsonSerde.of(Integer.class), Duration.ofSeconds(30));
    answer(CallAnswer.newBuilder().setReply(ByteString.copyFromUtf8("{")));
    assertEquals("INVALID_MESSAGE UNKNOWN", failure(reply));
    assertEquals(StepOutcome.COMMITTED, ((CallException) errorOf(reply)).stepOutcome());
  }

  @Test
  void haltsNoGroup() throws Exception {
    var reply = call(Duration.ofSeconds(30));
    node.nextProduce().refuse("TOO_MANY_GROUPS");
    assertEquals("TOO_MANY_GROUPS NOT_APPLIED", failure(reply));
    producer.send(request("next"));
    assertEquals(List.of("next"), node.nextProduce().values());
  }

  @Test
  void withdrawsACallThatHasNotLeftAndFailsNoOtherSend() throws Exception {
    var earlier = call(Duration.ofSeconds(30));
    var first = node.nextProduce();
    CompletableFuture<String> late;
    CompletableFuture<SendResult> behind;
    synchronized (producer.queues) { // So the timeout finds both.
      late = producer.callAsync(request("late"), "s", Serde.string(), Duration.ofMillis(1));
      behind = producer.send(request("behind"));
    }
    assertEquals("DEADLINE NOT_APPLIED", failure(late));
    assertFalse(earlier.isDone() || behind.isDone());
    first.store();
    assertEquals(List.of("behind"), node.nextProduce().values());
  }

  @Test
  void givesItsOwnIdAfterAnUnknownOutcome() throws Exception {
    var reply = call(Duration.ofSeconds(30));
    var first = node.nextProduce();
    first.loseAnswer();
    node.nextProduce().refuse("PERMISSION_DENIED");
    assertEquals("PERMISSION_DENIED UNKNOWN", failure(reply));
    var error = SeriatimException.find(assertThrows(ExecutionException.class, reply::get));
    assertEquals(Optional.of(first.request().getRunIds(0)), error.orElseThrow().sendId());
  }

  @Test
  void waitsAgainWithANewToken() throws Exception {
    var reply = producer.awaitReplyAsync(RECEIPT, "s", Serde.string(), Duration.ofSeconds(30));
    nextWait().refuse("UNAUTHENTICATED");
    answer(CallAnswer.newBuilder().setReply(ByteString.copyFromUtf8("yes")));
    assertEquals("yes", reply.get());
  }

  @Test
  void outlastsALaterSendThatTimesOut() throws Exception {
    producer = client.producerBuilder().sendTimeout(Duration.ofMillis(1)).build();
    var reply = call(Duration.ofSeconds(30));
    node.nextProduce();
    assertEquals("DEADLINE NOT_APPLIED", failure(producer.send(request("later"))));
    assertFalse(reply.isDone());
  }

  @Test
  void keepsTheSendsBehindACallThatMayBeStored() throws Exception {
    var reply = call(Duration.ofSeconds(20));
    var first = node.nextProduce();
    producer.send(request("behind"));
    producer.queues.expire(Timing.nowMs() + 20_000);
    assertEquals("DEADLINE UNKNOWN", failure(reply));
    first.store();
    assertEquals(List.of("behind"), node.nextProduce().values());
  }

  @Test
  void goesOnOnceACallThatHasTimedOutIsCertainlyNotStored() throws Exception {
    var reply = call(Duration.ofSeconds(20));
    var first = node.nextProduce();
    producer.send(request("behind"));
    producer.queues.expire(Timing.nowMs() + 20_000);
    assertEquals("DEADLINE UNKNOWN", failure(reply));
    first.refuse("NO_LEADER");
    assertEquals(List.of("behind"), node.nextProduce().values());
  }

  @Test
  void throwsTheErrorOfABlockingWaitUnwrapped() {
    var error =
        assertThrows(
            CallException.class,
            () -> producer.awaitReply(RECEIPT, "s", Serde.string(), Duration.ofMillis(1)));
    assertEquals(RECEIPT, error.receipt());
  }

  @Test
  void givesItsIdAfterAnInterrupt() throws Exception {
    call(Duration.ofSeconds(30));
    Thread.currentThread().interrupt();
    var error =
        assertThrows(
            SeriatimException.class, () -> producer.call(request(""), "s", Serde.string()));
    assertTrue(Thread.interrupted());
    assertEquals("CANCELLED UNKNOWN", error.code() + " " + error.outcome());
    assertTrue(error.sendId().isPresent());
  }

  @Test
  void givesTheReasonOnlyInItsOwnField() throws Exception {
    var error = errorAfter(CallAnswer.newBuilder().setCode("GROUP_BLOCKED").setReason("card 17"));
    assertEquals(Optional.of("card 17"), error.reason());
    assertFalse(error.toString().contains("card"));
    assertEquals(
        Optional.empty(), errorAfter(CallAnswer.newBuilder().setCode("GROUP_BLOCKED")).reason());
  }

  @Test
  void keepsTheReasonAtATimeout() throws Exception {
    var wait = new ReplyWait<>("s", Serde.string(), 30_000, "");
    client.replyWaits.add(wait, RECEIPT);
    answer(CallAnswer.newBuilder().setCode("DEADLINE").setReason("card 17"));
    nextWait();
    wait.expire();
    var error = (CallException) errorOf(wait.future);
    assertEquals(Optional.of("card 17"), error.reason());
    assertFalse((error + " " + error.getCause()).contains("card"));
  }

  @Test
  void saysWhetherAStepWithoutAReplyWasCommitted() throws Exception {
    var none = CallAnswer.newBuilder().setCode("NO_REPLY");
    assertEquals(StepOutcome.UNKNOWN, errorAfter(none).stepOutcome());
    assertEquals(StepOutcome.COMMITTED, errorAfter(none.setStepOutcome("committed")).stepOutcome());
    assertEquals(
        StepOutcome.NOT_COMMITTED, errorAfter(none.setStepOutcome("not-committed")).stepOutcome());
  }

  @Test
  void givesTheFirstReceiptOfAReusedIdButNotToTheSendBehind() throws Exception {
    var first = Optional.of(new CallReceipt("t", "g", 1, 2, 3, 4));
    var reply = producer.trySend(request("").withId("a"));
    var behind = producer.trySend(request("behind"));
    node.nextProduce().refuse("ID_REUSED", Headers.FIRST_RECEIPT, "1:2:3:4");
    assertEquals(first, errorOf(reply).firstReceipt());
    assertEquals(Optional.empty(), errorOf(behind).firstReceipt());

    var called = call(Duration.ofSeconds(30));
    node.nextProduce().refuse("ID_REUSED", Headers.FIRST_RECEIPT, "1:2:3:4");
    assertEquals(first, errorOf(called).firstReceipt());

    var sent = producer.trySend(request("").withId("a"));
    var place =
        FirstReceipt.newBuilder().setPartition(1).setOffset(2).setSequence(3).setRouteEpoch(4);
    var reused =
        PartitionError.newBuilder()
            .setCode("ID_REUSED")
            .addMessageIndexes(0)
            .setFirstReceipt(place);
    node.nextProduce().store(response -> response.addPartitionErrors(reused));
    assertEquals(first, errorOf(sent).firstReceipt());

    var malformed = producer.trySend(request("").withId("a"));
    node.nextProduce().refuse("ID_REUSED", Headers.FIRST_RECEIPT, "1:2");
    assertEquals(Optional.empty(), errorOf(malformed).firstReceipt());
  }

  @Test
  void reportsAReusedIdOfACallOrATriedSendToNoFlush() throws Exception {
    var reply = call(Duration.ofSeconds(30));
    var tried = producer.trySend(request("").withId("a").independent());
    var flush = new FutureTask<Void>(producer::flush, null);
    FakeNode.startUntilBlocked(flush);
    node.nextProduce().refuse("ID_REUSED");
    node.nextProduce().refuse("ID_REUSED");
    assertEquals("ID_REUSED NOT_APPLIED", failure(reply));
    assertEquals("ID_REUSED NOT_APPLIED", failure(tried));
    assertNull(flush.get());
    producer.flush();
    producer.close();
  }

  @Test
  void failsAStepThatCalls() throws Exception {
    call(Duration.ofSeconds(30));
    client.worker("t", "s").start(task -> producer.callAsync(request(""), "s", Serde.string()));
    var work = node.nextStream();
    work.give(FakeNode.task(1, "a", 1).setCanPark(true));
    var step = work.next().getResults(0);
    assertEquals(TaskOutcome.TASK_OUTCOME_FAILED, step.getOutcome());
    assertTrue(step.getReason().contains("task.emit"));
    work.give(2, "a", 1);
    assertEquals(TaskOutcome.TASK_OUTCOME_DONE, work.next().getResults(0).getOutcome());
  }

  @Test
  void failsNoOtherCallOfItsGroup() throws Exception {
    var reused = call(Duration.ofSeconds(30));
    var first = node.nextProduce();
    producer.callAsync(request("other"), "s", Serde.string());
    first.refuse("ID_REUSED");
    assertEquals("ID_REUSED NOT_APPLIED", failure(reused));
    assertEquals(List.of("other"), node.nextProduce().values());
  }

  @Test
  void givesARefusalAsAnErrorWithTheReply() throws Exception {
    var reply = ByteString.copyFromUtf8("no money");
    var error = errorAfter(CallAnswer.newBuilder().setRefused(true).setReply(reply));
    assertEquals(ErrorCode.REFUSED, error.errorCode());
    assertEquals(Optional.of("no money"), error.refusal(Serde.string()));
    assertEquals(StepOutcome.COMMITTED, error.stepOutcome());
    var other = errorAfter(CallAnswer.newBuilder().setCode("NO_REPLY"));
    assertEquals(Optional.empty(), other.refusal(Serde.string()));
  }

  private CallException errorAfter(CallAnswer.Builder answer) throws InterruptedException {
    var reply = producer.awaitReplyAsync(RECEIPT, "s", Serde.string(), Duration.ofSeconds(30));
    answer(answer);
    return (CallException) errorOf(reply);
  }

  private static SeriatimException errorOf(CompletableFuture<?> future) {
    return (SeriatimException) assertThrows(ExecutionException.class, future::get).getCause();
  }

  private CompletableFuture<String> call(Duration timeout) throws Exception {
    var started = async(() -> producer.callAsync(request("ask"), "s", Serde.string(), timeout));
    var check = nextWait();
    assertEquals(0, check.request().getReceiptsCount());
    check.answer().onCompleted();
    return started.get();
  }

  private FakeNode.Call<AwaitRepliesRequest, AwaitRepliesResponse> nextWait()
      throws InterruptedException {
    return node.next(SubscriptionsGrpc.getAwaitRepliesMethod());
  }

  private void answer(CallAnswer.Builder answer) throws InterruptedException {
    nextWait().reply(AwaitRepliesResponse.newBuilder().addPlaces(0).addAnswers(answer).build());
  }
}
