package seriatim.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static seriatim.client.FakeNode.async;
import static seriatim.client.FakeNode.failure;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Test;
import seriatim.client.serde.JsonSerde;
import seriatim.proto.v1.BrokerGrpc;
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
    assertTrue(second.request().getNotices());
    assertEquals("2:1:1", second.request().getPosition());
    second.answer().onNext(notice("2:3").setRemovedMessages(2).build());
    second.reply(response(20, 4));
    assertEquals(List.of(new GroupPosition(2, 1), new GroupPosition(2, 4)), read.get());
    assertEquals(List.of(2L), List.copyOf(removed));
  }

  @Test
  void keepsItsPlaceAtTheEndAndEndsQuietlyWhenClosed() throws Exception {
    var opened = async(client.reader("t").partition(3).from(ReadFrom.latest())::open);
    var first = nextFetch();
    first.answer().onNext(notice("p3:7").build());
    MessageReader reader = opened.get();
    assertEquals(Optional.empty(), reader.poll(Duration.ZERO));
    var read = async(() -> reader.stream().toList());
    first.loseAnswer();
    assertEquals("p3:7", nextFetch().request().getPosition());
    reader.close();
    assertEquals(List.of(), read.get());
  }

  @Test
  void refusesSettingsThatWouldReadOtherMessages() {
    assertEquals("INVALID_ARGUMENT", refusal(() -> client.reader("t").group("")));
    assertEquals("INVALID_ARGUMENT", refusal(() -> client.reader("t").group(null)));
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
    assertEquals("INVALID_ARGUMENT", refusal(client.reader("t").onRemoved(count -> {})::open));
  }

  @Test
  void leavesOutMessagesBeforeAStartTimeThatWasAhead() throws Exception {
    var read = readAll(client.reader("t").group("g").from(ReadFrom.time(Instant.ofEpochMilli(2))));
    var fetch = nextFetch();
    fetch.answer().onNext(response(0, 1));
    fetch.reply(response(1, 2));
    assertEquals(List.of(new GroupPosition(2, 2)), read.get());
  }

  @Test
  void throwsAtABreakWithoutAListener() throws Exception {
    var breaks =
        Map.of(
            "READ_RESET", notice("0:0").setResetReason("deleted").build(),
            "OFFSET_OUT_OF_RANGE", notice("2:3").setRemovedMessages(2).build());
    for (var one : breaks.entrySet()) {
      try (var reader = client.reader("t").group("g").untilEnd().open()) {
        var fetch = nextFetch();
        fetch.answer().onNext(response(10, 1));
        fetch.answer().onNext(one.getValue());
        fetch.reply(response(20, 4));
        reader.iterator().next();
        assertEquals(one.getKey(), refusal(reader.iterator()::next));
        assertEquals(one.getKey(), refusal(reader.iterator()::next));
        assertEquals(Optional.of("2:1:1"), reader.position());
      }
    }
  }

  @Test
  void throwsForEarlierRemovalsOnlyAfterAPosition() throws Exception {
    for (ReadFrom start :
        List.of(ReadFrom.earliest(), ReadFrom.last(9), ReadFrom.time(Instant.EPOCH))) {
      assertEquals("[2:4]", readAfterRemovals(start).get().toString());
    }
    assertEquals(
        "OFFSET_OUT_OF_RANGE NOT_APPLIED", failure(readAfterRemovals(ReadFrom.position("2:1"))));
  }

  @Test
  void holdsAMovedGroupUntilItsEarlierPartitionIsRead() throws Exception {
    try (var reader = readTopic(2).untilEnd().open()) {
      var fetches = nextFetches(2);
      fetches
          .get(0)
          .reply(response(0, 3).toBuilder().addAfterPartitions(1).addAfterOffsets(9).build());
      fetches.get(1).answer().onNext(response(5, 1));
      assertEquals(1, reader.iterator().next().sequence());
      fetches.get(1).answer().onNext(response(6, 2));
      assertEquals(2, reader.iterator().next().sequence());
      assertEquals(Optional.empty(), reader.poll(Duration.ZERO));
      fetches.get(1).reply(notice("p1:9").setBaseOffset(9).build());
      assertEquals(List.of(3L), reader.stream().map(StoredMessage::sequence).toList());
    }
  }

  @Test
  void endsAPartitionThatWaitsForMessagesBeyondTheEnd() throws Exception {
    var read = readAll(readTopic(3));
    var fetches = nextFetches(3);
    fetches
        .get(0)
        .reply(response(0, 3).toBuilder().addAfterPartitions(1).addAfterOffsets(9).build());
    fetches.get(1).reply(response(5, 1));
    fetches
        .get(2)
        .reply(response(0, 7).toBuilder().addAfterPartitions(3).addAfterOffsets(1).build());
    assertEquals("[2:1]", read.get().toString());
  }

  @Test
  void asksAgainForAResponseThatWaitsForAnotherHistory() throws Exception {
    var read = readAll(readTopic(2));
    var fetches = nextFetches(2);
    var held = response(4, 3).toBuilder().addAfterPartitions(1).addAfterOffsets(9);
    fetches.get(0).answer().onNext(notice("p0:4:0:aa").build());
    fetches.get(0).answer().onNext(held.setHistory("aa").build());
    fetches.get(1).answer().onNext(notice("p1:2:0:bb").setBaseOffset(2).build());
    var again = nextFetch();
    assertEquals("p0:4:0:aa", again.request().getPosition());
    again.reply(held.setAfterOffsets(0, 2).setHistory("bb").build());
    fetches.get(1).answer().onCompleted();
    assertEquals("[2:3]", read.get().toString());
  }

  @Test
  void followsANewPartitionThatAMovedGroupComesFrom() throws Exception {
    var read =
        async(() -> readTopic(1).open().stream().limit(2).map(StoredMessage::sequence).toList());
    nextFetch()
        .answer()
        .onNext(response(0, 2).toBuilder().addAfterPartitions(1).addAfterOffsets(1).build());
    var added = nextFetch();
    assertEquals(1, added.request().getPartition());
    added.answer().onNext(response(0, 1));
    assertEquals(List.of(1L, 2L), read.get());
  }

  @Test
  void saysThatANodeCannotReadAWholeTopic() throws Exception {
    var read = readAll(readTopic(1));
    nextFetch().refuse("INVALID_REQUEST");
    assertEquals("UNSUPPORTED NOT_APPLIED", failure(read));
  }

  private CompletableFuture<List<GroupPosition>> readAfterRemovals(ReadFrom start)
      throws InterruptedException {
    var read = readAll(client.reader("t").group("g").from(start));
    var fetch = nextFetch();
    fetch.answer().onNext(notice("2:3").setRemovedMessages(2).build());
    fetch.reply(response(20, 4));
    return read;
  }

  private MessageReader.Builder readTopic(int partitions) {
    node.topic = node.topic.toBuilder().setPartitions(partitions).build();
    return client.reader("t");
  }

  /** Returns the streams of a whole topic by partition. */
  private Map<Integer, FakeNode.Call<FetchRequest, FetchResponse>> nextFetches(int count)
      throws InterruptedException {
    var fetches = new HashMap<Integer, FakeNode.Call<FetchRequest, FetchResponse>>();
    while (fetches.size() < count) {
      var fetch = nextFetch();
      assertTrue(fetch.request().getWholeTopic());
      fetches.put(fetch.request().getPartition(), fetch);
    }
    return fetches;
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
