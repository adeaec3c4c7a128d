package seriatim.driver;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import io.grpc.TlsChannelCredentials;
import java.io.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import seriatim.client.*;
import seriatim.proto.v1.CreateSubscriptionRequest;
import seriatim.proto.v1.CreateTopicRequest;
import seriatim.proto.v1.Effects;
import seriatim.proto.v1.TimerChange;

/** Lets the conformance run use the client's public API, with one JSON object on each line. */
public final class Driver {
  private static final Gson JSON = new Gson();
  private static final Duration STOP_LIMIT = Duration.ofSeconds(30);

  /** The fields of all commands. */
  record Command(long id, String op, String[] endpoints, String token, String caFile, Long sendTimeoutMs,
      String topic, int partitions, String subscription, String group, List<String> values, Long expectedSequence,
      Map<String, String> headers, String traceparent, int concurrency, int messagesPerTask, Long taskTimeoutMs,
      long task, String outcome, String reason, int doneMessages, long postponeMs, List<Change> timers,
      String state, List<Emit> emits) {
    void fill(Effects.Builder effects) {
      if (state != null) effects.setState(Message.of(state).value()).setClearsState(state.isEmpty());
      if (timers != null) timers.forEach(change -> effects.addTimers(change.wire(false)));
      for (Emit emit : Objects.requireNonNullElse(emits, List.<Emit>of())) {
        effects.addEmitsBuilder().setTopic(emit.topic).getMessageBuilder()
            .setMessageGroup(emit.group).setValue(Message.of(emit.value).value());
      }
    }
  }

  record Emit(String topic, String group, String value) {}

  record Change(String name, boolean cancel, long afterMs, long atMs, String value, Map<String, String> headers) {
    TimerChange wire(boolean only) {
      var change = TimerChange.newBuilder().setName(name).setCancel(cancel).setTimersOnly(only);
      if (cancel) return change.build();
      Message message = message(value, Objects.requireNonNullElse(headers, Map.of()));
      change.getMessageBuilder().setValue(message.value()).addAllHeaders(message.headers());
      return change.setAfterMs(afterMs).setAtMs(atMs).build();
    }
  }

  private final PrintStream out = new PrintStream(new FileOutputStream(FileDescriptor.out), false, UTF_8);
  private final ExecutorService blockingCalls = Executors.newCachedThreadPool();
  private final Map<Long, CompletableFuture<Command>> finishes = new ConcurrentHashMap<>();
  private final AtomicLong tasks = new AtomicLong();
  private final Phaser unanswered = new Phaser(1);
  private SeriatimClient client;
  private Producer producer;
  private Worker worker;

  private Driver() {}

  /** Serves the commands on stdin until it ends. */
  public static void main(String[] arguments) throws IOException {
    var driver = new Driver();
    var lines = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    for (String line = lines.readLine(); line != null; line = lines.readLine()) {
      if (!line.isBlank()) driver.serve(JSON.fromJson(line, Command.class));
    }
    driver.close();
  }

  private void serve(Command command) throws IOException {
    CompletableFuture<?> result;
    try {
      result = start(command);
    } catch (SeriatimException error) {
      result = CompletableFuture.failedFuture(error);
    }
    if (result != null) {
      unanswered.register();
      result.whenComplete((value, error) -> answer(command, value, error));
    }
    if (command.op.equals("send")) write(Map.of("event", "queued", "id", command.id));
  }

  /** Gives null for a command without an answer. */
  private CompletableFuture<?> start(Command command) throws IOException {
    switch (command.op) {
      case "connect" -> connect(command);
      case "resumeGroup" -> producer.resumeGroup(command.topic, command.group);
      case "createTopic" -> {
        var request = CreateTopicRequest.newBuilder().setName(command.topic).setPartitions(command.partitions);
        return CompletableFuture.runAsync(() -> client.createTopic(request), blockingCalls);
      }
      case "createSubscription" -> {
        var request = CreateSubscriptionRequest.newBuilder().setTopic(command.topic).setName(command.subscription);
        return CompletableFuture.runAsync(() -> client.createSubscription(request), blockingCalls);
      }
      case "send" -> {
        return send(command);
      }
      case "work" -> {
        return work(command);
      }
      case "finish" -> {
        Optional.ofNullable(finishes.get(command.task)).ifPresent(finish -> finish.complete(command));
        return null;
      }
      case "stop" -> {
        if (worker != null) worker.stop(STOP_LIMIT);
        return null;
      }
      default -> throw new IllegalArgumentException("unknown command " + command.op);
    }
    return CompletableFuture.completedFuture(null);
  }

  private void connect(Command command) throws IOException {
    var settings = SeriatimClient.builder(command.endpoints).token(command.token);
    if (command.caFile != null) {
      settings.tls(TlsChannelCredentials.newBuilder().trustManager(new File(command.caFile)).build());
    }
    client = settings.build();
    Long timeoutMs = command.sendTimeoutMs;
    producer = timeoutMs == null ? client.producer() : client.producer(Duration.ofMillis(timeoutMs), 64 << 20);
  }

  private CompletableFuture<List<Receipt>> send(Command command) {
    var headers = new LinkedHashMap<>(Objects.requireNonNullElse(command.headers, Map.of()));
    if (command.traceparent != null) headers.put("traceparent", command.traceparent);
    var messages = command.values.stream().map(value -> message(value, headers)).toArray(Message[]::new);
    if (command.timers != null) {
      boolean only = messages.length == 0;
      var timers = command.timers.stream().map(change -> change.wire(only)).toList();
      Long expected = command.expectedSequence;
      var condition = expected == null ? OptionalLong.empty() : OptionalLong.of(expected);
      if (only) return producer.send(command.topic, command.group, condition, timers, Message.of(""));
      return producer.send(command.topic, command.group, condition, timers, messages);
    }
    if (command.expectedSequence == null) return producer.send(command.topic, command.group, messages);
    return producer.send(command.topic, command.group, command.expectedSequence, messages);
  }

  private static Message message(String value, Map<String, String> headers) {
    Message message = Message.of(value);
    for (var header : headers.entrySet()) message = message.withHeader(header.getKey(), header.getValue());
    return message;
  }

  private CompletableFuture<Void> work(Command command) {
    var settings = client.worker(command.topic, command.subscription)
        .concurrency(command.concurrency).messagesPerTask(command.messagesPerTask);
    if (command.taskTimeoutMs != null) settings.taskTimeout(Duration.ofMillis(command.taskTimeoutMs));
    worker = settings.start(this::handle);
    return worker.ended();
  }

  private void handle(Task task) throws InterruptedException, ExecutionException {
    long id = tasks.incrementAndGet();
    var finish = new CompletableFuture<Command>();
    finishes.put(id, finish);
    var token = task.token();
    write(Map.of("event", "task", "task", id, "group", task.group(), "attempt", task.attempt(),
        "state", task.state().toStringUtf8(),
        "token", List.of(token.getGeneration(), token.getRouteEpoch(), token.getEpoch(), token.getCounter()),
        "messages", IntStream.range(0, task.messages().size()).mapToObj(index -> describe(task, index)).toList()));
    try {
      Command command = finish.get();
      task.markDone(command.doneMessages);
      command.fill(task.effects());
      if (command.outcome.equals("reject")) throw new RejectException(command.reason);
      var delay = Duration.ofMillis(command.postponeMs);
      if (command.outcome.equals("postpone")) task.postpone(delay, command.reason);
      if (command.outcome.equals("fail")) throw new IllegalStateException(command.reason);
    } catch (InterruptedException cancelled) {
      write(Map.of("event", "cancelled", "task", id));
      throw cancelled;
    } finally {
      finishes.remove(id);
    }
  }

  private static Map<String, Object> describe(Task task, int index) {
    Message message = task.messages().get(index);
    var headers = new HashMap<String, String>();
    message.headers().forEach(header -> headers.put(header.getName(), header.getValue().toStringUtf8()));
    var fields = new HashMap<String, Object>(
        Map.of("value", message.text(), "sequence", task.receipt(index).sequence(), "headers", headers));
    message.header("traceparent").ifPresent(value -> fields.put("traceparent", value));
    String due = headers.get("seriatim-timer-due");
    if (due != null) fields.put("timer", Map.of("name", headers.get("seriatim-timer"), "dueMs", Long.valueOf(due)));
    return fields;
  }

  private void answer(Command command, Object receipts, Throwable thrown) {
    if (thrown != null) {
      var error = SeriatimException.from(thrown instanceof CompletionException ? thrown.getCause() : thrown);
      String outcome = error.outcome() == SeriatimException.Outcome.UNKNOWN ? "unknown" : "not-applied";
      write(Map.of("id", command.id, "ok", false, "code", error.code(), "outcome", outcome,
          "message", error.getMessage()));
    } else if (receipts == null) write(Map.of("id", command.id, "ok", true));
    else write(Map.of("id", command.id, "ok", true, "receipts", receipts));
    unanswered.arriveAndDeregister();
  }

  private void write(Map<String, ?> line) { out.println(JSON.toJson(line)); }

  private void close() {
    // No command can finish a handler now.
    if (worker != null) worker.stop(Duration.ofSeconds(1));
    if (producer != null) producer.close();
    unanswered.arriveAndAwaitAdvance();
    if (client != null) client.close();
    blockingCalls.shutdown();
  }
}
