package seriatim.client;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import seriatim.proto.v1.BrokerGrpc;
import seriatim.proto.v1.InitProducerRequest;
import seriatim.proto.v1.InitProducerResponse;
import seriatim.proto.v1.OpenWriterResponse;
import seriatim.proto.v1.OrderedProduceRequest;

/** The threads of a producer. They take runs from the queues, send them, and report the answers. */
final class Sender {
  private static final int REQUESTS_IN_FLIGHT_MAX = 4;
  static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

  /**
   * After a timeout, a request gets the time that its bytes need at this rate. The first attempt
   * does not, because only its timeout shows a frozen node behind a proxy.
   */
  private static final long SLOW_BYTES_PER_SECOND = 64 * 1024;

  private final Connections connections;
  private final SendQueues queues;
  private final SendLimits limits;

  /** Null for a producer without a name. */
  private final NamedWriter writer;

  Sender(Connections connections, SendQueues queues, SendLimits limits, NamedWriter writer) {
    this.connections = connections;
    this.queues = queues;
    this.limits = limits;
    this.writer = writer;
  }

  /** Runs until the queues are closed and empty. */
  void start(Runnable onEnd) {
    ExecutorService threads = Threads.newPool("seriatim-producer");
    for (int i = 0; i < REQUESTS_IN_FLIGHT_MAX; i++) {
      threads.execute(this::sendUntilInterrupted);
    }
    threads.execute(
        () -> {
          while (queues.tick()) {
            LockSupport.parkNanos(TICK_NANOS);
          }
          queues.log.reportOmitted();
          onEnd.run();
          queues.drained.complete(null);
          threads.shutdownNow();
        });
  }

  private void sendUntilInterrupted() {
    try {
      while (!Thread.currentThread().isInterrupted()) {
        attempt(queues.take());
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void attempt(List<Run> runs) {
    int timeouts = runs.stream().mapToInt(run -> run.timeouts).max().orElse(0);
    long timeoutMs = Connections.attemptMs(timeouts);
    boolean hasIdentity = runs.get(0).identity != null;
    try {
      Link link = connections.shared();
      if (hasIdentity) {
        long bytes = timeouts == 0 ? 0 : runs.stream().mapToLong(run -> run.bytes).sum();
        long uploadMs = TimeUnit.SECONDS.toMillis(bytes / SLOW_BYTES_PER_SECOND);
        produce(link, Math.min(timeoutMs + uploadMs, Connections.ATTEMPT_MS_MAX), runs);
      } else {
        identify(link, timeoutMs, runs);
      }
    } catch (Throwable thrown) {
      var error = SeriatimException.from(thrown);
      queues.refused(runs, hasIdentity ? error : error.withUnknown(false));
    }
  }

  private void identify(Link link, long timeoutMs, List<Run> runs) {
    if (!limits.areKnown()) {
      connections.attemptShared(link, timeoutMs, limits::ask);
    }
    if (writer != null) {
      open(link, timeoutMs, runs);
      return;
    }
    InitProducerResponse response =
        connections.attemptShared(
            link,
            timeoutMs,
            channel ->
                BrokerGrpc.newBlockingStub(channel)
                    .initProducer(InitProducerRequest.getDefaultInstance()));
    queues.identified(runs, new Identity(response.getProducerId(), 1));
  }

  private void open(Link link, long timeoutMs, List<Run> runs) {
    String topic = runs.get(0).group.key.topic();
    List<String> groups = runs.stream().map(run -> run.group.key.group()).toList();
    OpenWriterResponse response =
        connections.attemptShared(link, timeoutMs, channel -> writer.ask(channel, topic, groups));
    Map<Integer, SeriatimException> errors = WireErrors.byIndex(response.getPartitionErrorsList());
    for (int i = 0; i < runs.size(); i++) {
      SeriatimException error = errors.get(i);
      if (error == null) {
        queues.opened(runs.get(i), writer.identity(), response.getLastProducerSequences(i));
      } else {
        queues.refused(List.of(runs.get(i)), error.withUnknown(false));
      }
    }
    if (errors.size() == runs.size()) {
      errors.values().forEach(error -> connections.leaveAfter(link, error));
    }
  }

  private void produce(Link link, long timeoutMs, List<Run> runs) {
    var answer =
        connections.attemptShared(
            link,
            timeoutMs,
            channel ->
                new ProduceAnswer(
                    runs, BrokerGrpc.newBlockingStub(channel).orderedProduce(request(runs))));
    // A node that stores nothing might be cut off from the others.
    answer.errorsIfNothingIsStored().forEach(error -> connections.leaveAfter(link, error));
    answer.reportTo(queues);
  }

  private static OrderedProduceRequest request(List<Run> runs) {
    Identity identity = runs.get(0).identity;
    var request =
        OrderedProduceRequest.newBuilder()
            .setTopic(runs.get(0).group.key.topic())
            .setProducerId(identity.id())
            .setProducerEpoch(identity.epoch());
    boolean hasIds = runs.stream().anyMatch(run -> !run.id().isEmpty());
    boolean hasParts = runs.stream().anyMatch(run -> run.parts != null);
    boolean hasAges = runs.stream().anyMatch(run -> run.unknown);
    for (Run run : runs) {
      request.addRunLengths(run.messages).addRunSequences(run.sequence);
      request.addRunExpectedSequences(run.first().firstSequence);
      if (hasIds) {
        request.addRunIds(run.id());
      }
      if (hasAges) {
        request.addRunAgesMs(run.unknown ? Math.max(1, Timing.nowMs() - run.formedMs) : 0);
      }
      if (hasParts) {
        request.addRunParts(run.parts == null ? 0 : run.parts.open.size());
      }
      for (PendingSend send : run.outgoing()) {
        if (run.parts != null) {
          request.addPartLengths(send.messages.size()).addPartIds(send.id);
        }
        send.messages.forEach(request::addMessages);
      }
      run.first().timers.forEach(request::addTimers);
    }
    return request.build();
  }
}
