package seriatim.client;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Observes what a client does. {@link seriatim.client.opentelemetry.OpenTelemetrySupport} is the
 * usual implementation. The methods must be thread-safe, and must not throw.
 */
public interface Telemetry {
  /** Observes nothing. */
  Telemetry NONE = new Telemetry() {};

  /** Comes on the caller's thread, before the producer takes a send that has messages. */
  default SendObservation startSend(SendRequest request) {
    return new SendObservation(request.messages(), result -> {}, error -> {});
  }

  /**
   * Surrounds the beginning of a call, and must return the future that {@code start} gives.
   *
   * @param operation {@code call}, or {@code reply} for another wait
   */
  default <R> CompletableFuture<R> call(
      String operation, String topic, String subscription, Supplier<CompletableFuture<R>> start) {
    return start.get();
  }

  /**
   * Surrounds a handler. It must call the handler once, and pass its exception on. For a {@link
   * Batch} of several groups, the task has all {@link Task#messages}, but no group and no token.
   */
  default void process(Task task, Worker.Handler handler) throws Exception {
    handler.handle(task);
  }

  /** Comes on the handler's thread, and can add headers to the message of an emit or a timer. */
  default Message emit(Message message) {
    return message;
  }

  /**
   * The observation of one send.
   *
   * @param messages the messages of the request, perhaps with more headers
   * @param onStored gets the result
   * @param onFailed gets the error
   */
  record SendObservation(
      List<Message> messages, Consumer<SendResult> onStored, Consumer<Throwable> onFailed) {}
}
