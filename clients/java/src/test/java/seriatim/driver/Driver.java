package seriatim.driver;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import seriatim.client.LostSendsException;
import seriatim.client.Producer;
import seriatim.client.SeriatimClient;
import seriatim.client.SeriatimException;
import seriatim.client.Worker;
import seriatim.client.WorkerStatus;

/** Lets the conformance run use the client's public API, with one JSON object on each line. */
public final class Driver {
  private static final Duration STOP_LIMIT = Duration.ofSeconds(30);
  private static final CompletableFuture<Map<String, ?>> OK =
      CompletableFuture.completedFuture(Map.of());

  private final ExecutorService blockingCalls = Executors.newCachedThreadPool();
  private final Map<Long, CompletableFuture<Command>> finishes = new ConcurrentHashMap<>();
  private SeriatimClient client;
  private Producer producer;
  private Worker worker;
  private Duration stopLimit;

  private Driver() {}

  /** Serves the commands on stdin until it ends. */
  public static void main(String[] arguments) throws IOException {
    var driver = new Driver();
    var lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = lines.readLine(); line != null; line = lines.readLine()) {
      if (!line.isBlank()) {
        driver.serve(Lines.JSON.fromJson(line, Command.class));
      }
    }
    // No command can finish a handler now.
    if (driver.worker != null) {
      driver.worker.stop(Duration.ofSeconds(1));
    }
    if (driver.worker != null) {
      driver.worker.ended().exceptionally(answered -> null).join();
    }
    driver.closeClient();
    driver.blockingCalls.shutdownNow();
  }

  private void serve(Command command) {
    switch (command.op()) {
      case "finish" ->
          Optional.ofNullable(finishes.get(command.task()))
              .ifPresent(finish -> finish.complete(command));
      case "stop" -> Optional.ofNullable(worker).ifPresent(running -> running.stop(stopLimit));
      default -> {
        try {
          start(command).whenComplete((fields, error) -> Lines.answer(command, fields, error));
        } catch (SeriatimException error) {
          Lines.answer(command, Map.of(), error);
        }
      }
    }
    if (command.op().equals("send")) {
      Lines.write(Map.of("event", "queued", "id", command.id()));
    }
  }

  private CompletableFuture<Map<String, ?>> start(Command command) {
    return switch (command.op()) {
      case "connect" -> connect(command);
      case "send" -> Sends.send(producer, command);
      case "call" -> Sends.call(producer, command);
      case "reply" -> Sends.reply(producer, command);
      case "resumeGroup" -> {
        producer.resumeGroup(command.topic(), command.group());
        yield OK;
      }
      case "flush" ->
          blocking(
              () -> {
                producer.flush();
                return Map.of();
              });
      case "close" -> blocking(() -> Map.of("lost", losesSends(producer::close)));
      case "position" ->
          blocking(() -> Map.of("count", producer.lastSequence(command.topic(), command.group())));
      case "work" -> work(command);
      case "status" -> CompletableFuture.completedFuture(describe(worker.status()));
      case "read" -> blocking(() -> Queries.read(client, command));
      case "writeValue" -> blocking(() -> Sample.named(command.name()).write(producer, command));
      case "readValue" -> blocking(() -> Sample.named(command.name()).read(client, command));
      case "deposit" -> blocking(() -> Deposits.handleOne(client, command));
      default -> blocking(() -> Queries.admin(client.admin(), command));
    };
  }

  private CompletableFuture<Map<String, ?>> blocking(Supplier<Map<String, ?>> call) {
    return CompletableFuture.supplyAsync(call, blockingCalls);
  }

  private CompletableFuture<Map<String, ?>> connect(Command command) {
    closeClient();
    var settings = SeriatimClient.builder(command.endpoints());
    if (command.token() != null) {
      settings.token(command.token());
    }
    if (command.tokenFile() != null) {
      settings.tokenSupplier(() -> read(command.tokenFile()));
    }
    if (command.caFile() != null) {
      settings.tlsFiles(Path.of(command.caFile()));
    }
    client = settings.build();

    Producer.Builder builder = client.producerBuilder();
    if (command.sendTimeoutMs() != null) {
      builder.sendTimeout(Duration.ofMillis(command.sendTimeoutMs()));
    }
    if (command.bufferBytes() != null) {
      builder.bufferBytesMax(command.bufferBytes());
    }
    if (command.producerName() != null) {
      builder.name(command.producerName());
    }
    producer = builder.build();
    return OK;
  }

  private CompletableFuture<Map<String, ?>> work(Command command) {
    stopLimit =
        command.stopTimeoutMs() == null ? STOP_LIMIT : Duration.ofMillis(command.stopTimeoutMs());
    var settings =
        client
            .worker(command.topic(), command.subscription())
            .concurrency(Math.max(1, command.concurrency()))
            .messagesPerTask(Math.max(1, command.messagesPerTask()));
    if (command.taskTimeoutMs() != null) {
      settings.taskTimeout(Duration.ofMillis(command.taskTimeoutMs()));
    }
    if (command.batch() > 0) {
      var batches = new Batches();
      worker = settings.runBatch(command.batch(), batches);
      return worker.ended().thenApply(none -> Map.of("batches", batches.describe()));
    }
    var handlers = new Handlers(command, finishes, producer);
    worker = settings.start(handlers);
    return worker.ended().thenApply(none -> Map.of("handled", List.copyOf(handlers.handled)));
  }

  private void closeClient() {
    if (client != null) {
      losesSends(client::close);
    }
  }

  private static boolean losesSends(Runnable close) {
    try {
      close.run();
      return false;
    } catch (LostSendsException lost) {
      return true;
    }
  }

  private static Map<String, ?> describe(WorkerStatus status) {
    return Map.of(
        "state",
        status.state().name().toLowerCase(Locale.ROOT),
        "missingPartitions",
        status.missingPartitions());
  }

  private static String read(String file) {
    try {
      return Files.readString(Path.of(file));
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }
}
