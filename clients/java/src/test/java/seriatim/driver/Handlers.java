package seriatim.driver;

import com.google.protobuf.Empty;
import io.grpc.CallOptions;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import seriatim.client.LeaseToken;
import seriatim.client.Message;
import seriatim.client.PostponeException;
import seriatim.client.Producer;
import seriatim.client.RejectException;
import seriatim.client.SendRequest;
import seriatim.client.StoredMessage;
import seriatim.client.Task;
import seriatim.client.Worker;
import seriatim.client.serde.JsonSerde;
import seriatim.client.serde.Serde;

/** The handler of one {@code work} command. */
final class Handlers implements Worker.Handler {
  private static final AtomicLong TASK_NUMBERS = new AtomicLong();

  final Queue<Map<String, ?>> handled = new ConcurrentLinkedQueue<>();
  private final Map<Long, CompletableFuture<Command>> finishes;
  private final Command work;
  private final Producer producer;
  private final Serde<String> serde;

  Handlers(Command work, Map<Long, CompletableFuture<Command>> finishes, Producer producer) {
    this.producer = producer;
    this.work = work;
    this.finishes = finishes;
    this.serde = work.serde();
  }

  @Override
  public void handle(Task task) throws InterruptedException, ExecutionException {
    if (work.fast()) {
      handleAtOnce(task);
      return;
    }
    long id = TASK_NUMBERS.incrementAndGet();
    var event = describe(task, id);
    var finish = new CompletableFuture<Command>();
    finishes.put(id, finish);
    Lines.write(event);
    try {
      finish(task, await(finish, id, task));
    } finally {
      finishes.remove(id);
    }
  }

  private void handleAtOnce(Task task) {
    StoredMessage message = task.message();
    handled.add(
        Map.of(
            "group",
            task.group(),
            "value",
            message.text(),
            "sequence",
            message.sequence(),
            "attempt",
            task.attempt()));
    if (message.text().startsWith("fail") && task.attempt() == 1) {
      throw new IllegalStateException("the first attempt fails");
    }
  }

  private Command await(CompletableFuture<Command> finish, long id, Task task)
      throws InterruptedException, ExecutionException {
    try {
      return finish.get();
    } catch (InterruptedException cancelled) {
      Lines.write(
          Map.of(
              "event", "cancelled", "task", id, "isMessageCancelled", task.isMessageCancelled()));
      if (!work.ignoresCancel()) {
        throw cancelled;
      }
      return finish.join();
    }
  }

  private void finish(Task task, Command command) {
    if (command.callGroup() != null) {
      var request = SendRequest.of(task.topic(), command.callGroup(), Message.of("inner"));
      producer.call(request, task.subscription(), Serde.string());
    }
    if (command.callAddress() != null) {
      checkHealth(command.callAddress());
    }
    task.markDone(command.doneMessages());
    recordEffects(task, command);
    RuntimeException thrown =
        switch (command.outcome()) {
          case "reject" -> new RejectException(command.reason());
          case "postpone" ->
              new PostponeException(Duration.ofMillis(command.postponeMs()), command.reason());
          case "fail" -> new IllegalStateException(command.reason());
          default -> null;
        };
    if (thrown != null) {
      throw command.wrapped()
          ? new CompletionException(new IllegalStateException("a wrapper", thrown))
          : thrown;
    }
  }

  private void recordEffects(Task task, Command command) {
    if ("".equals(command.state())) {
      task.clearState();
    } else if (command.replaces()) {
      task.replaceState(
          JsonSerde.of(Command.Counter.class),
          Lines.JSON.fromJson(command.state(), Command.Counter.class));
    } else if (command.state() != null) {
      task.setState(serde, command.state());
    }
    if (command.reply() != null) {
      task.reply(serde, command.reply());
    }
    command
        .emits()
        .forEach(emit -> task.emit(emit.topic(), emit.group(), Message.of(emit.value())));
    for (Command.Change change : command.timers()) {
      if (change.cancel()) {
        task.cancelTimer(change.name());
      } else if (change.shared() && change.atMs() > 0) {
        task.setSharedTimer(change.name(), Instant.ofEpochMilli(change.atMs()), change.message());
      } else if (change.shared()) {
        task.setSharedTimer(change.name(), Duration.ofMillis(change.afterMs()), change.message());
      } else if (change.atMs() > 0) {
        task.setTimer(change.name(), Instant.ofEpochMilli(change.atMs()), change.message());
      } else {
        task.setTimer(change.name(), Duration.ofMillis(change.afterMs()), change.message());
      }
    }
  }

  private Map<String, ?> describe(Task task, long id) {
    LeaseToken token = task.leaseToken();
    List<String> values = task.values(serde);
    List<StoredMessage> messages = task.messages();
    var event =
        new HashMap<String, Object>(
            Map.of(
                "event",
                "task",
                "task",
                id,
                "group",
                task.group(),
                "attempt",
                task.attempt(),
                "token",
                List.of(token.generation(), token.routeEpoch(), token.epoch(), token.counter()),
                "messages",
                IntStream.range(0, values.size())
                    .mapToObj(i -> describe(messages.get(i), values.get(i), task.messageId(i)))
                    .toList()));
    task.state(serde).ifPresent(state -> event.put("state", state));
    return event;
  }

  private static Map<String, ?> describe(StoredMessage stored, String value, String messageId) {
    var headers = new HashMap<String, String>();
    stored
        .message()
        .headerNames()
        .forEach(name -> headers.put(name, stored.message().header(name).orElseThrow()));
    var fields =
        new HashMap<String, Object>(
            Map.of(
                "value",
                value,
                "sequence",
                stored.sequence(),
                "headers",
                headers,
                "messageId",
                messageId));
    stored
        .firedTimer()
        .ifPresent(
            timer ->
                fields.put(
                    "timer", Map.of("name", timer.name(), "dueMs", timer.due().toEpochMilli())));
    return fields;
  }

  private static void checkHealth(String address) {
    var empty = ProtoUtils.marshaller(Empty.getDefaultInstance());
    var method =
        MethodDescriptor.newBuilder(empty, empty)
            .setType(MethodDescriptor.MethodType.UNARY)
            .setFullMethodName("grpc.health.v1.Health/Check")
            .build();
    ManagedChannel channel =
        Grpc.newChannelBuilder(address, InsecureChannelCredentials.create()).build();
    var options = CallOptions.DEFAULT.withDeadlineAfter(30, TimeUnit.SECONDS);
    CompletableFuture.completedFuture(Empty.getDefaultInstance())
        .thenApply(request -> ClientCalls.blockingUnaryCall(channel, method, options, request))
        .whenComplete((response, ignored) -> channel.shutdownNow());
  }
}
