package seriatim.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static seriatim.client.FakeNode.failure;

import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import seriatim.proto.v1.MessageStatus;
import seriatim.proto.v1.PartitionError;

class PartsTest extends WithFakeNode {
  private static final long SHORT_TIMEOUT_MS = 20_000;

  private Producer producer;

  /** The send behind the call of {@link #timeOutCallInFlight}. */
  private CompletableFuture<SendResult> behind;

  @Test
  void endAtAnEqualIdAConditionOrAnotherKindOfSend() throws Exception {
    var busy = startBusy();
    send("ab", false);
    var plain = producer.trySend(SendRequest.of("t", "g", Message.of("c"), Message.of("d")));
    send("a", false);
    producer.trySend(part("e", false).withExpectedSequence(6));
    send("fg", true);
    send("h", false);
    busy.store();
    var shared = expect("abcd");
    assertEquals(List.of(), shared.request().getRunIdsList());
    assertEquals(List.of(3), shared.request().getRunPartsList());
    assertEquals(List.of(1, 1, 2), shared.request().getPartLengthsList());
    assertEquals(List.of("a", "b", ""), shared.request().getPartIdsList());
    shared.store();
    assertEquals(4, plain.get().receipts().get(1).sequence());
    expect("a").store();
    expect("e").store();
    expect("fg").store();
    assertEquals(10, expect("h").request().getRunSequences(0));
  }

  @Test
  void overtakeNoReusedId() throws Exception {
    for (String outcome : List.of("NOT_APPLIED", "UNKNOWN")) {
      var busy = startBusy();
      var sends = send("abcdd", false);
      busy.store();
      if (outcome.equals("UNKNOWN")) {
        expect("abcd").loseAnswer();
      }
      judge(expect("abcd"), 1, 2);
      var rest = expect("a");
      assertEquals(List.of(1), rest.request().getRunPartsList());
      assertFalse(sends.get(1).isDone());
      rest.store();
      assertFalse(sends.get(0).get().isDuplicate());
      assertTrue(sends.get(1).get().isDuplicate());
      assertEquals("ID_REUSED " + outcome, failure(sends.get(2)));
      assertEquals("EARLIER_FAILED " + outcome, failure(sends.get(3)));
      assertEquals("EARLIER_FAILED NOT_APPLIED", failure(sends.get(4)));
      send("e", false);
      var next = expect("e");
      assertEquals(3, next.request().getRunSequences(0));
      next.store();
    }
  }

  @Test
  void passAReusedIdIfTheyAreIndependent() throws Exception {
    var busy = startBusy();
    var sends = send("abcd", true);
    busy.store();
    judge(expect("abcd"), 2, 0);
    expect("bd").store();
    assertEquals("ID_REUSED NOT_APPLIED", failure(sends.get(0)));
    assertEquals(2, sends.get(3).get().receipts().get(0).sequence());
  }

  @Test
  void tryAloneAfterARefusal() throws Exception {
    var busy = startBusy();
    var sends = send("abac", true);
    busy.store();
    expect("ab").refuse("INVALID_MESSAGE");
    expect("a").refuse("INVALID_MESSAGE");
    expect("b").store();
    expect("ac");
    assertEquals("INVALID_MESSAGE NOT_APPLIED", failure(sends.get(0)));
  }

  @Test
  void allFailIfARefusedRunMightBeStored() throws Exception {
    var busy = startBusy();
    var sends = send("ab", false);
    busy.store();
    expect("ab").loseAnswer();
    expect("ab").refuse("PERMISSION_DENIED");
    sends.forEach(send -> assertEquals("PERMISSION_DENIED UNKNOWN", failure(send)));
    assertEquals("EARLIER_FAILED", refusal(() -> producer.send(request("halted"))));
  }

  @Test
  void tryOneAtATimeIfTheyAreIndependentAndMightBeStored() throws Exception {
    var sends = refuseAfterLostAnswer(true);
    expect("a").refuse("MESSAGE_TOO_LARGE");
    var second = expect("b");
    assertEquals(2, second.request().getRunSequences(0));
    second.store();
    expect("c").store();
    assertEquals("MESSAGE_TOO_LARGE UNKNOWN", failure(sends.get(0)));
    assertFalse(sends.get(2).get().isDuplicate());
  }

  @Test
  void tryOneAtATimeIfTheyAreOrderedAndMightBeStored() throws Exception {
    var sends = refuseAfterLostAnswer(false);
    expect("a").store();
    expect("b").refuse("MESSAGE_TOO_LARGE");
    assertFalse(sends.get(0).get().isDuplicate());
    assertEquals("EARLIER_FAILED NOT_APPLIED", failure(sends.get(2)));
  }

  @Test
  void goOnWithoutATimedOutCallAfterVerdicts() throws Exception {
    judge(timeOutCallInFlight(), 2, 0);
    expect("ac");
  }

  @Test
  void keepATimedOutCallWhileTheyMightBeStored() throws Exception {
    timeOutCallInFlight().loseAnswer();
    expect("abc").store();
    assertEquals(3, behind.get().receipts().get(0).sequence());
  }

  @Test
  void goOnWithoutATimedOutCallAfterARefusal() throws Exception {
    timeOutCallInFlight().refuse("OVERLOADED");
    expect("ac");
  }

  /** Returns a request in flight, behind which further sends wait. */
  private FakeNode.Produce startBusy() throws InterruptedException {
    producer = client.producer();
    producer.trySend(request("0"));
    return expect("0");
  }

  private List<CompletableFuture<SendResult>> refuseAfterLostAnswer(boolean independent)
      throws InterruptedException {
    var busy = startBusy();
    var sends = send("abc", independent);
    busy.store();
    expect("abc").loseAnswer();
    expect("abc").refuse("MESSAGE_TOO_LARGE");
    return sends;
  }

  private FakeNode.Produce timeOutCallInFlight() throws InterruptedException {
    var busy = startBusy();
    send("a", true);
    var call = new CompletableFuture<SendResult>();
    var encoder = new SendEncoder(new SendLimits(client.connections, 30_000));
    long deadlineMs = Timing.nowMs() + SHORT_TIMEOUT_MS;
    var caller = new Caller(Caller.Kind.CALLING, call, call::complete, deadlineMs);
    producer.queues.add(encoder.encode(part("b", true), caller, null));
    behind = send("c", true).get(0);
    busy.store();
    var shared = expect("abc");
    producer.queues.expire(deadlineMs);
    assertEquals("DEADLINE UNKNOWN", failure(call));
    return shared;
  }

  private List<CompletableFuture<SendResult>> send(String letters, boolean independent) {
    return Stream.of(letters.split(""))
        .map(letter -> producer.trySend(part(letter, independent)))
        .toList();
  }

  private static SendRequest part(String value, boolean independent) {
    return (independent ? request(value).independent() : request(value)).withId(value);
  }

  private FakeNode.Produce expect(String letters) throws InterruptedException {
    var produce = node.nextProduce();
    assertEquals(letters, String.join("", produce.values()));
    return produce;
  }

  private static void judge(FakeNode.Produce produce, int repeat, int reused) {
    var statuses =
        Collections.nCopies(produce.values().size(), MessageStatus.MESSAGE_STATUS_NOT_APPLIED);
    var error =
        PartitionError.newBuilder()
            .setCode("ID_REUSED")
            .setNotApplied(true)
            .addMessageIndexes(reused);
    produce.store(
        response ->
            response
                .addAllStatuses(statuses)
                .setStatuses(repeat, MessageStatus.MESSAGE_STATUS_REPEAT)
                .addPartitionErrors(error));
  }
}
