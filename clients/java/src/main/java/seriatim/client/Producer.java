package seriatim.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static seriatim.client.SeriatimException.require;
import java.util.*;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import seriatim.client.SendQueues.Run;
import seriatim.proto.v1.*;

/** Sends messages in batches. The order of the calls is the order in each group. */
public final class Producer implements AutoCloseable {
  /** No group has this sequence. So a run that expects it only asks for its receipt. */
  static final long PROBE = (1L << 53) - 1;
  private static final long GROUP_IDLE_MS_MIN = 600_000;
  private static final int REQUESTS_IN_FLIGHT_MAX = 4;
  private static final long TICK_NANOS = 25_000_000;

  final SendQueues queues;

  Producer(Connections connections, GetCapabilitiesResponse limits, long timeoutMs, long bufferBytesMax) {
    queues = new SendQueues(bufferBytesMax, limits);
    connections.producers.add(queues);
    var senders = Completions.daemonPool();
    for (int i = 0; i < REQUESTS_IN_FLIGHT_MAX; i++) senders.submit(() -> { while (true) attempt(connections); });
    senders.execute(() -> {
      while (queues.tick(Connections.nowMs(), timeoutMs)) LockSupport.parkNanos(TICK_NANOS);
      senders.shutdownNow();
      queues.completions.pool.shutdown();
      connections.producers.remove(queues);
      queues.drained.complete(null);
    });
  }

  /** Stores messages of one group once, all or none. Throws if the producer itself refuses. */
  public CompletableFuture<List<Receipt>> send(String topic, String group, Message... messages) {
    return send(topic, group, OptionalLong.empty(), List.of(), messages);
  }

  /** Sends only if the group has this many messages. Fails with SEQUENCE_CONFLICT otherwise. */
  public CompletableFuture<List<Receipt>> send(String topic, String group, long expectedSequence, Message... messages) {
    return send(topic, group, OptionalLong.of(expectedSequence), List.of(), messages);
  }

  /** Also changes the group's timers, in one commit with the messages. */
  public CompletableFuture<List<Receipt>> send(String topic, String group, OptionalLong expectedSequence,
      List<TimerChange> timers, Message... messages) {
    long expected = expectedSequence.orElse(-1) + 1;
    require(expectedSequence.isEmpty() || expected > 0 && expected < PROBE, "INVALID_ARGUMENT", "bad expectedSequence");
    require(isName(topic, 128), "INVALID_TOPIC_NAME", "a topic's name has 1 to 128 characters");
    require(isName(group, queues.limits.getGroupBytesMax()), "INVALID_GROUP", "a group is 1 to 256 bytes of UTF-8");
    require(messages.length > 0, "INVALID_ARGUMENT", "a send needs at least one message");
    var encoded = Arrays.stream(messages).map(message -> encode(group, message)).toList();
    require(timers.stream().allMatch(t -> isName(t.getName(), 128)), "INVALID_TIMER", "a name is 1 to 128 UTF-8 bytes");
    var changes = timers.stream()
        .map(change -> change.toBuilder().setGroup(group).setAfterMs(Math.max(0, change.getAfterMs())).build())
        .toList();
    // The extra bytes cover the tag and length of each message, and the numbers of the run.
    long bytes = 32 + encoded.stream().mapToLong(message -> message.getSerializedSize() + 6).sum();
    for (TimerChange change : changes) bytes += change.getSerializedSize() + 6;
    require(queues.fits(bytes, messages.length, Long.MAX_VALUE), "BATCH_TOO_LARGE", "a send must fit into %d bytes"
        + " and %d messages", queues.limits.getRequestBytesMax(), queues.limits.getRequestMessagesMax());
    var send = new SendQueues.Send(encoded, changes, bytes, expected, Connections.nowMs(), new CompletableFuture<>());
    queues.add(new SendQueues.Key(topic, group), send);
    return send.future();
  }

  /** Lets a group take sends again after a failure has halted it. */
  public void resumeGroup(String topic, String group) { queues.resume(new SendQueues.Key(topic, group)); }

  /** Refuses new sends, and waits for the pending ones, at most for the send timeout. */
  @Override public void close() { queues.close().join(); }

  private seriatim.proto.v1.Message encode(String group, Message message) {
    require(message.headers().size() <= 64 && message.headers().stream().allMatch(h -> isName(h.getName(), 256)),
        "INVALID_MESSAGE", "a message has at most 64 headers, with names of 1 to 256 bytes");
    var wire = seriatim.proto.v1.Message.newBuilder().setMessageGroup(group).setKey(message.key())
        .setValue(message.value()).addAllHeaders(message.headers()).build();
    require(wire.getSerializedSize() <= queues.limits.getMessageBytesMax(), "MESSAGE_TOO_LARGE",
        "the message has %d bytes, the limit is %d", wire.getSerializedSize(), queues.limits.getMessageBytesMax());
    return wire;
  }

  /** Refuses a lone surrogate, which would become "?" and so merge two groups. */
  private static boolean isName(String text, int bytesMax) {
    byte[] bytes = text.getBytes(UTF_8);
    return bytes.length > 0 && bytes.length <= bytesMax && new String(bytes, UTF_8).equals(text);
  }

  /** Makes one attempt with runs of one topic and one producer id, and reports each result. */
  private void attempt(Connections connections) throws InterruptedException {
    List<Run> runs = queues.take();
    int timeouts = runs.stream().mapToInt(run -> run.timeouts).max().orElse(0);
    long id = runs.get(0).producerId;
    try {
      var used = connections.shared();
      connections.attempt(used, timeouts, Connections.TIMEOUT_MS, broker -> {
        if (id == 0) queues.identified(runs, broker.initProducer(InitProducerRequest.getDefaultInstance()));
        else if (report(runs, broker.orderedProduce(request(broker, runs)))) used.shutdown();
        return null;
      });
    } catch (RuntimeException thrown) {
      var error = SeriatimException.from(thrown);
      queues.refused(runs, id == 0 && error.unknown ? error.withUnknown(false) : error);
    }
  }

  private static OrderedProduceRequest request(BrokerGrpc.BrokerBlockingStub broker, List<Run> runs) {
    var request = OrderedProduceRequest.newBuilder().setTopic(runs.get(0).group.key.topic()).setProducerEpoch(1);
    // A group that has ended would store the retry of its first run again.
    var risky = runs.stream().filter(run -> run.unknown && run.group.nextSequence == 1).toList();
    var topic = risky.isEmpty() ? null : broker.listTopics(ListTopicsRequest.getDefaultInstance()).getTopicsList()
        .stream().filter(each -> each.getName().equals(request.getTopic())).findAny().orElse(null);
    risky.forEach(run -> run.late = topic == null || Connections.nowMs() - run.formedMs >= lifeMsMin(topic, run) / 2);
    for (Run run : runs) {
      request.addRunLengths(run.count).addRunSequences(run.group.nextSequence);
      request.addRunExpectedSequences(run.late ? PROBE : run.sends.get(0).expected());
      run.sends.forEach(send -> request.addAllMessages(send.messages()).addAllTimers(send.timers()));
    }
    return request.setProducerId(runs.get(0).producerId).build();
  }

  /** Gives true if the node stores nothing, and so might be cut off from the others. */
  private boolean report(List<Run> runs, OrderedProduceResponse reply) {
    var errors = new HashMap<Integer, SeriatimException>();
    for (PartitionError wire : reply.getPartitionErrorsList()) {
      var error = new SeriatimException(wire.getCode(), wire.getMessage(), !wire.getNotApplied(), null);
      error.currentSequence = wire.getCurrentSequence();
      wire.getMessageIndexesList().forEach(index -> errors.put(index, error));
    }
    for (int i = 0, first = 0; i < runs.size(); first += runs.get(i++).count) {
      if (errors.containsKey(first)) queues.refused(List.of(runs.get(i)), errors.get(first));
      else queues.stored(runs.get(i), IntStream.range(first, first + runs.get(i).count).mapToObj(
          at -> new Receipt(reply.getPartitions(at), reply.getOffsets(at), reply.getSequences(at))).toList());
    }
    return reply.getSuccessfulMessages() == 0 && errors.values().stream().anyMatch(SeriatimException::isRetryable);
  }

  private static long lifeMsMin(TopicInfo topic, Run run) {
    boolean kept = topic.getRetentionBytes() == 0
        && run.sends.get(0).timers().stream().noneMatch(TimerChange::getTimersOnly); // No placeholder is stored.
    long storedMs = topic.getRetentionMs() == 0 ? Long.MAX_VALUE : topic.getRetentionMs();
    return Math.max(kept ? storedMs : 0, Math.min(topic.getGroupTtlMs(), GROUP_IDLE_MS_MIN));
  }
}
