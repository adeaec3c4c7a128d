package seriatim.driver;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import seriatim.client.CallReceipt;
import seriatim.client.Message;
import seriatim.client.Producer;
import seriatim.client.SendRequest;
import seriatim.client.SendResult;
import seriatim.client.serde.Serde;

/** The commands that send. */
final class Sends {
  private Sends() {}

  static CompletableFuture<Map<String, ?>> send(Producer producer, Command command) {
    SendRequest request = request(command, command.values());
    if (command.independent()) {
      request = request.independent();
    }
    var future = command.waits() ? producer.send(request) : producer.trySend(request);
    return future.thenApply(result -> describe(command, result));
  }

  static CompletableFuture<Map<String, ?>> call(Producer producer, Command command) {
    return producer
        .callAsync(
            request(command, List.of(command.value())),
            command.subscription(),
            Serde.string(),
            Duration.ofMillis(command.timeoutMs()))
        .thenApply(reply -> Map.of("reply", reply));
  }

  static CompletableFuture<Map<String, ?>> reply(Producer producer, Command command) {
    Command.Place place = command.receipt();
    var receipt =
        new CallReceipt(
            command.topic(),
            place.group(),
            place.partition(),
            place.offset(),
            place.sequence(),
            place.routeEpoch());
    return producer
        .awaitReplyAsync(
            receipt, command.subscription(), Serde.string(), Duration.ofMillis(command.timeoutMs()))
        .thenApply(reply -> Map.of("reply", reply));
  }

  private static SendRequest request(Command command, List<String> values) {
    var messages = values.stream().map(value -> Message.of(command.serde(), value)).toList();
    var request = SendRequest.of(command.topic(), command.group(), messages);
    for (var header : command.headers().entrySet()) {
      request = request.withHeader(header.getKey(), header.getValue());
    }
    if (command.traceparent() != null) {
      request = request.withHeader("traceparent", command.traceparent());
    }
    if (command.expectedSequence() != null) {
      request = request.withExpectedSequence(command.expectedSequence());
    }
    if (command.sendId() != null) {
      request = request.withId(command.sendId());
    }
    for (Command.Change change : command.timers()) {
      request = withChange(request, change);
    }
    return request;
  }

  private static SendRequest withChange(SendRequest request, Command.Change change) {
    if (change.cancel()) {
      return request.withTimerCancelled(change.name());
    }
    if (change.atMs() > 0) {
      return request.withTimer(
          change.name(), Instant.ofEpochMilli(change.atMs()), change.message());
    }
    return request.withTimer(change.name(), Duration.ofMillis(change.afterMs()), change.message());
  }

  private static Map<String, ?> describe(Command command, SendResult result) {
    var fields = new HashMap<String, Object>();
    fields.put(
        "receipts",
        result.receipts().stream()
            .map(
                one ->
                    Map.of(
                        "partition",
                        one.partition(),
                        "offset",
                        one.offset(),
                        "sequence",
                        one.sequence(),
                        "duplicate",
                        result.isDuplicate()))
            .toList());
    command
        .timers()
        .forEach(
            change ->
                result
                    .timerCancelled(change.name())
                    .ifPresent(found -> fields.put("cancelled", found)));
    return fields;
  }
}
