package seriatim.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static seriatim.client.FakeNode.async;
import static seriatim.client.FakeNode.failure;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Test;
import seriatim.client.serde.JsonSerde;
import seriatim.proto.v1.BrokerGrpc;
import seriatim.proto.v1.FetchFrom;
import seriatim.proto.v1.FetchRequest;
import seriatim.proto.v1.FetchResponse;

class MessageReaderTest extends WithFakeNode {
  @Test
  void survivesAnInterrupt() {
    try (var reader = client.reader("t").group("g").untilEnd().open()) {
      Thread.currentThread().interrupt();
      assertEquals("CANCELLED", refusal(() -> reader.poll(Duration.ZERO)));
      assertTrue(Thread.interrupted());
      assertEquals(Optional.empty(), reader.poll(Duration.ZERO));
    }
  }

  @Test
  void continuesAfterItsLastMessageAndReportsAGap() throws Exception {
    var removed = new ConcurrentLinkedQueue<Long>();
    var read =
        readAll(client.reader("t").group("g").from(ReadFrom.last(5)).onRemoved(removed::add));
    var first = nextFetch();
    first.answer().onNext(response(10, 1));
    first.loseAnswer();
    var second = nextFetch();
    assertEquals(
        FetchRequest.newBuilder()
            .setTopic("t")
            .setGroup("g")
            .setFollowGroup(true)
            .setUntilEnd(true)
            .setPartition(3)
            .setRouteEpoch(2)
            .setOffset(11)
            .setAfterSequence(1)
            .build(),
        second.request());
    // A node of an earlier release does not know the sequence's field.
    second.refuse("INVALID_REQUEST");
    var third = nextFetch();
    assertEquals(second.request().toBuilder().clearAfterSequence().build(), third.request());
    third.reply(response(20, 4));
    assertEquals(List.of(new GroupPosition(2, 1), new GroupPosition(2, 4)), read.get());
    assertEquals(List.of(2L), List.copyOf(removed));
  }

  @Test
  void keepsItsPlaceAtTheEndAndEndsQuietlyWhenClosed() throws Exception {
    var opened = async(client.reader("t").partition(3).from(ReadFrom.latest())::open);
    var first = nextFetch();
    first.answer().onNext(FetchResponse.newBuilder().setPartition(3).setBaseOffset(7).build());
    MessageReader reader = opened.get();
    assertEquals(Optional.empty(), reader.poll(Duration.ZERO));
    var read = async(() -> reader.stream().toList());
    first.loseAnswer();
    assertEquals(7, nextFetch().request().getOffset());
    reader.close();
    assertEquals(List.of(), read.get());
  }

  @Test
  void findsAStartTimeItselfAtAnOlderNode() throws Exception {
    var read = readAll(client.reader("t").group("g").from(ReadFrom.time(Instant.ofEpochMilli(2))));
    nextFetch().refuse("INVALID_REQUEST");
    var again = nextFetch();
    assertEquals(FetchFrom.FETCH_FROM_EARLIEST, again.request().getFrom());
    again.answer().onNext(response(0, 1));
    again.reply(response(1, 2));
    assertEquals(List.of(new GroupPosition(2, 2)), read.get());
  }

  @Test
  void saysThatAnOlderNodeLacksAStart() throws Exception {
    var read =
        readAll(client.reader("t").group("g").from(ReadFrom.after(GroupPosition.parse("2:4"))));
    nextFetch().refuse("INVALID_REQUEST");
    assertEquals("UNSUPPORTED NOT_APPLIED", failure(read));
  }

  @Test
  void refusesSettingsThatWouldReadOtherMessages() {
    assertEquals("INVALID_GROUP", refusal(() -> client.reader("t").group("")));
    assertEquals("INVALID_ARGUMENT", refusal(client.reader("t").from(ReadFrom.last(1))::open));
    assertEquals("INVALID_ARGUMENT", refusal(client.reader("t").from(ReadFrom.offset(1))::open));
    assertEquals("INVALID_ARGUMENT", refusal(() -> GroupPosition.parse("17")));
  }

  @Test
  void givesTheValuesOfATopicAndGoesOnBehindAnInvalidOne() throws Exception {
    var numbers = new Topic<>("t", JsonSerde.of(Integer.class));
    try (var reader = client.reader(numbers).group("g").untilEnd().open()) {
      var fetch = nextFetch();
      fetch.answer().onNext(response(10, 1));
      fetch.reply(
          response(11, 2).toBuilder().setMessages(0, numbers.message(7).toWire("g")).build());
      var invalid = reader.iterator().next();
      assertEquals(new GroupPosition(2, 1), invalid.message().position());
      assertEquals("INVALID_MESSAGE", refusal(invalid::value));
      assertEquals(List.of(7), reader.stream().map(TypedReader.Entry::value).toList());
      assertTrue(reader.hasEnded());
    }
  }

  @Test
  void reportsNoticesInOrderWithTheMessagesAndContinuesAtTheLastPosition() throws Exception {
    var seen = new ArrayList<String>();
    var reader =
        client
            .reader(new Topic<>("t", JsonSerde.of(Integer.class)))
            .group("g")
            .from(ReadFrom.position("2:4:4:ab"))
            .onReset(reset -> seen.add(reset.reason()))
            .onRemoved(count -> seen.add("-" + count))
            .onPosition(seen::add)
            .untilEnd()
            .open();
    var read =
        CompletableFuture.runAsync(
            () -> reader.forEach(entry -> seen.add("message " + reader.position().orElseThrow())),
            Threads.POOL);
    var first = nextFetch();
    assertTrue(first.request().getNotices());
    assertEquals("2:4:4:ab", first.request().getPosition());
    first.answer().onNext(response(10, 5).toBuilder().setHistory("ab").build());
    first.loseAnswer();
    var second = nextFetch();
    assertEquals("2:5:5:ab", second.request().getPosition());
    second.answer().onNext(notice("0:0").setResetReason("replaced").build());
    second.loseAnswer();
    var third = nextFetch();
    assertEquals("0:0", third.request().getPosition());
    third.answer().onNext(notice("2:8").setRemovedMessages(8).build());
    third.reply(response(3, 9).toBuilder().setHistory("cd").build());
    read.get();
    assertEquals(
        List.of("message 2:5:5:ab", "replaced", "0:0", "-8", "2:8", "message 2:9:9:cd"), seen);
  }

  @Test
  void readsOnWithoutNoticesAtAnOlderNodeAndAsksTheNextNodeAgain() throws Exception {
    var read = readAll(client.reader("t").group("g").onReset(reset -> {}));
    var first = nextFetch();
    first.answer().onNext(response(10, 1));
    first.loseAnswer();
    nextFetch().refuse("INVALID_REQUEST");
    var old = nextFetch();
    assertFalse(old.request().getNotices());
    assertEquals("", old.request().getPosition());
    assertEquals(FetchFrom.FETCH_FROM_AFTER_SEQUENCE, old.request().getFrom());
    assertEquals(1, old.request().getAfterSequence());
    old.answer().onNext(response(11, 2));
    old.loseAnswer();
    var next = nextFetch();
    assertEquals("2:2:2", next.request().getPosition());
    next.reply(response(12, 3));
    assertEquals("[2:1, 2:2, 2:3]", read.get().toString());
  }

  @Test
  void asksTheNextNodeForNoticesAsSoonAsItHasAPosition() throws Exception {
    var read = readAll(client.reader("t").group("g").onReset(reset -> {}));
    nextFetch().refuse("INVALID_REQUEST");
    var old = nextFetch();
    old.answer().onNext(FetchResponse.newBuilder().setBaseOffset(10).build());
    old.loseAnswer();
    nextFetch().answer().onNext(response(10, 1));
    var next = nextFetch();
    assertEquals("2:1:1", next.request().getPosition());
    next.reply(response(11, 2));
    assertEquals("[2:1, 2:2]", read.get().toString());
  }

  @Test
  void givesNothingOfTheNewHistoryIfTheListenerOfAResetThrows() throws Exception {
    var settings = client.reader("t").partition(3).untilEnd();
    settings.onReset(
        reset -> {
          assertEquals(OptionalInt.of(3), reset.partition());
          throw new ArithmeticException();
        });
    try (var reader = settings.open()) {
      var fetch = nextFetch();
      fetch.answer().onNext(response(10, 5));
      fetch.answer().onNext(notice("0:0").setResetReason("replaced").build());
      fetch.reply(response(0, 1));
      reader.iterator().next();
      assertThrows(ArithmeticException.class, reader.iterator()::next);
      assertThrows(ArithmeticException.class, reader.iterator()::next);
      assertEquals(Optional.of("p3:11:5"), reader.position());
    }
  }

  @Test
  void refusesAPositionThatDoesNotFit() {
    for (String text : List.of("", "17", "1:2:3:x", "1:2:9999999999999999")) {
      assertEquals("INVALID_ARGUMENT", refusal(() -> ReadFrom.position(text)));
    }
    ReadFrom start = ReadFrom.position("p12:5");
    assertEquals("INVALID_ARGUMENT", refusal(client.reader("t").partition(1).from(start)::open));
    assertEquals("INVALID_ARGUMENT", refusal(client.reader("t").group("g").from(start)::open));
    assertEquals("INVALID_ARGUMENT", refusal(client.reader("t").onPosition(text -> {})::open));
  }

  private static FetchResponse.Builder notice(String position) {
    return FetchResponse.newBuilder().setPosition(position);
  }

  private static CompletableFuture<List<GroupPosition>> readAll(MessageReader.Builder settings) {
    return async(() -> settings.untilEnd().open().stream().map(StoredMessage::position).toList());
  }

  private FakeNode.Call<FetchRequest, FetchResponse> nextFetch() throws InterruptedException {
    return node.next(BrokerGrpc.getFetchMethod());
  }

  private static FetchResponse response(long offset, long sequence) {
    return FetchResponse.newBuilder()
        .setPartition(3)
        .setRouteEpoch(2)
        .addRunOffsets(offset)
        .addRunLengths(1)
        .addRunSequences(sequence)
        .addRunRouteEpochs(2)
        .addRunTimestampsMs(sequence)
        .addMessages(Message.of("").toWire("g"))
        .build();
  }
}
