package seriatim.client;

import java.util.*;
import seriatim.client.SendQueues.Run;
import seriatim.proto.v1.*;

/** Makes one attempt with runs of one topic and one producer id, and reports each result. */
record Sender(Connections connections, SendQueues queues) {
  /** No group has this sequence. So a run that expects it only asks for its receipt. */
  static final long PROBE = (1L << 53) - 1;
  private static final long GROUP_IDLE_MS_MIN = 600_000;

  void attempt(List<Run> runs) {
    int timeouts = runs.stream().mapToInt(run -> run.timeouts).max().orElse(0);
    long id = runs.get(0).producerId;
    try {
      var used = connections.shared();
      connections.attempt(used, timeouts, Connections.TIMEOUT_MS, broker -> {
        if (id != 0) report(used, runs, broker.orderedProduce(request(broker, runs).setProducerId(id).build()));
        else queues.identified(runs, broker.initProducer(InitProducerRequest.getDefaultInstance()).getProducerId());
        return null;
      });
    } catch (RuntimeException thrown) {
      var error = SeriatimException.from(thrown);
      queues.refused(runs, id == 0 && error.unknown ? error.withUnknown(false) : error);
    }
  }

  private static OrderedProduceRequest.Builder request(BrokerGrpc.BrokerBlockingStub broker, List<Run> runs) {
    var request = OrderedProduceRequest.newBuilder().setTopic(runs.get(0).group.key.topic()).setProducerEpoch(1);
    // A group that has ended would store the retry of its first run again.
    var risky = runs.stream().filter(run -> run.unknown && run.sequence == 1).toList();
    long lifeMs = risky.isEmpty() ? 0 : broker.listTopics(ListTopicsRequest.getDefaultInstance()).getTopicsList()
        .stream().filter(topic -> topic.getName().equals(request.getTopic())).mapToLong(Sender::shortestLifeMs).sum();
    risky.forEach(run -> run.late = Connections.nowMs() - run.formedMs >= lifeMs / 2);
    for (Run run : runs) {
      request.addRunLengths(run.count).addRunSequences(run.sequence);
      request.addRunExpectedSequences(run.late ? PROBE : run.sends.get(0).expected());
      run.sends.forEach(send -> request.addAllMessages(send.messages()));
    }
    return request;
  }

  private void report(io.grpc.ManagedChannel used, List<Run> runs, OrderedProduceResponse response) {
    var errors = new HashMap<Integer, SeriatimException>();
    for (PartitionError wire : response.getPartitionErrorsList()) {
      var error = new SeriatimException(wire.getCode(), wire.getMessage(), !wire.getNotApplied(), null);
      error.currentSequence = wire.getCurrentSequence();
      wire.getMessageIndexesList().forEach(index -> errors.put(index, error));
    }
    // A node that stores nothing might be cut off from the others.
    boolean stuck = errors.values().stream().anyMatch(SeriatimException::isRetryable);
    if (stuck && response.getSuccessfulMessages() == 0) connections.leave(used);
    for (int i = 0, first = 0; i < runs.size(); first += runs.get(i++).count) {
      if (errors.containsKey(first)) queues.refused(List.of(runs.get(i)), errors.get(first));
      else queues.stored(runs.get(i), response, first);
    }
  }

  private static long shortestLifeMs(TopicInfo topic) {
    long storedMs = topic.getRetentionMs() == 0 ? Long.MAX_VALUE : topic.getRetentionMs();
    return Math.max(topic.getRetentionBytes() == 0 ? storedMs : 0, Math.min(topic.getGroupTtlMs(), GROUP_IDLE_MS_MIN));
  }
}
