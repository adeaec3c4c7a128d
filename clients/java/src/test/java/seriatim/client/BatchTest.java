package seriatim.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static seriatim.proto.v1.TaskOutcome.TASK_OUTCOME_DONE;
import static seriatim.proto.v1.TaskOutcome.TASK_OUTCOME_FAILED;
import static seriatim.proto.v1.TaskOutcome.TASK_OUTCOME_NOT_STARTED;
import static seriatim.proto.v1.TaskOutcome.TASK_OUTCOME_REJECTED;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import seriatim.client.serde.Serde;
import seriatim.proto.v1.FencingToken;
import seriatim.proto.v1.TaskResult;
import seriatim.proto.v1.WorkRequest;
import seriatim.proto.v1.WorkResponse;

/** The node halves a batch, so the conformance run tests that. */
class BatchTest extends WithFakeNode {
  private final BlockingQueue<Held> begun = new LinkedBlockingQueue<>();

  private record Held(Batch<Message> batch, CompletableFuture<Void> end) {}

  @Test
  void givesEachMessageItsOwnPlace() throws Exception {
    client.worker("t", "s").runBatch(this::hold);
    var work = node.nextStream();
    assertFalse(work.status().getTakesAhead());
    var second =
        FakeNode.task(0, "b", 1)
            .setPartition(2)
            .setAttempt(2)
            .setToken(FencingToken.newBuilder().setCounter(2));
    work.give(batch(7).addParts(FakeNode.task(0, "a", 2)).addParts(second));
    Held held = FakeNode.take(begun);
    assertEquals(
        List.of(
            List.of("a", "m1", 1L, 0, 1, 0L),
            List.of("a", "m2", 2L, 0, 1, 0L),
            List.of("b", "m1", 1L, 2, 2, 2L)),
        held.batch.stream().map(BatchTest::facts).toList());
    held.end.complete(null);
    assertEquals(
        TaskResult.newBuilder().setTask(7).setOutcome(TASK_OUTCOME_DONE).build(), result(work));
  }

  @Test
  void reportsTheEndOfAHandlerForTheWholeBatch() throws Exception {
    client
        .worker("t", "s")
        .runBatch(
            batch -> {
              switch (batch.get(0).group()) {
                case "FAILED" -> throw new AssertionError();
                case "REJECTED" -> throw new RejectException("no");
                case "POSTPONED" -> throw new PostponeException(Duration.ofSeconds(1), "busy");
                default -> assertEquals(2, batch.size());
              }
            });
    var work = node.nextStream();
    work.status();
    for (String end : List.of("DONE", "FAILED", "REJECTED", "POSTPONED")) {
      for (var task : List.of(batch(3).addParts(FakeNode.task(0, end, 2)), batch(3, end, "b"))) {
        work.give(task);
        TaskResult result = result(work);
        assertEquals(
            "3 TASK_OUTCOME_" + end + " 0",
            result.getTask() + " " + result.getOutcome() + " " + result.getDoneMessages());
      }
    }
  }

  @Test
  void rejectsABatchWithInvalidBytesWithoutACall() throws Exception {
    Serde<String> serde =
        Serde.of(
            text -> new byte[0],
            bytes -> {
              if (bytes[1] == '2') {
                throw new IOException("invalid");
              }
              return "valid";
            });
    var sizes = new LinkedBlockingQueue<Integer>();
    client.worker(new Topic<>("t", serde), "s").runBatch(5, batch -> sizes.add(batch.size()));
    var work = node.nextStream();
    work.give(batch(1, "a").addParts(FakeNode.task(0, "b", 2)));
    assertEquals(TASK_OUTCOME_REJECTED, result(work).getOutcome());
    work.give(2, "a", 1); // A node of 0.2.0 sends no parts.
    assertEquals(TASK_OUTCOME_DONE, result(work).getOutcome());
    assertEquals(List.of(1), List.copyOf(sizes));
  }

  @Test
  void keepsAllGroupsOfABatchWhoseStreamHasEndedAndSettlesNothing() throws Exception {
    client.worker("t", "s").concurrency(3).runBatch(this::hold);
    var first = node.nextStream();
    first.give(batch(1, "a", "b"));
    Held old = FakeNode.take(begun);
    first.responses().onError(FakeNode.refusal("SHUTTING_DOWN"));
    var second = node.nextStream();
    assertTrue(old.batch.isCancelled());
    second.give(batch(1, "c", "b"));
    second.give(batch(2, "d", "e"));
    Held other = FakeNode.take(begun);
    assertEquals("d", other.batch.get(0).group());
    second.heartbeat();
    assertTrue(begun.isEmpty());
    old.end.complete(null);
    Held waited = FakeNode.take(begun);
    assertEquals("c", waited.batch.get(0).group());
    second.responses().onNext(WorkResponse.newBuilder().addLostTasks(1).build());
    second.heartbeat();
    assertTrue(waited.batch.isCancelled());
    assertFalse(other.batch.isCancelled());
    other.end.complete(null);
    waited.end.complete(null);
  }

  @Test
  void acknowledgesNothingAfterItsExecutorHasInterruptedTheHandler() throws Exception {
    var executor = Executors.newSingleThreadExecutor();
    var began = new CompletableFuture<Void>();
    Worker worker =
        client
            .worker("t", "s")
            .executor(executor)
            .runBatch(
                batch -> {
                  began.complete(null);
                  try {
                    Thread.sleep(Long.MAX_VALUE);
                  } catch (InterruptedException ignored) {
                    // A careless handler just returns.
                  }
                });
    var work = node.nextStream();
    work.give(batch(1, "a", "b"));
    began.get();
    worker.stop(Duration.ofMinutes(1));
    executor.shutdownNow();
    assertEquals(TASK_OUTCOME_FAILED, result(work).getOutcome());
  }

  @Test
  void refusesStepsAndWrongSizes() throws Exception {
    var settings = client.worker("t", "s");
    assertEquals("INVALID_ARGUMENT", refusal(() -> settings.runBatch(0, this::hold)));
    assertEquals("INVALID_ARGUMENT", refusal(() -> settings.runBatch(10_001, this::hold)));
    Worker worker = settings.runBatch(this::hold);
    assertEquals(
        "INVALID_ARGUMENT", refusal(() -> settings.messagesPerTask(2).runBatch(this::hold)));
    var work = node.nextStream();
    work.give(FakeNode.task(1, "a", 1).setCanPark(true));
    WorkRequest request = work.next();
    assertEquals(TASK_OUTCOME_NOT_STARTED, request.getResults(0).getOutcome());
    assertTrue(request.getStop() || work.next().getStop());
    work.responses().onCompleted();
    assertEquals("INVALID_SUBSCRIPTION", refusal(worker::close));
    assertTrue(begun.isEmpty());
  }

  private void hold(Batch<Message> batch) {
    var held = new Held(batch, new CompletableFuture<>());
    begun.add(held);
    held.end.join();
  }

  private static List<Object> facts(BatchMessage<Message> one) {
    return List.of(
        one.group(),
        one.value().text(),
        one.sequence(),
        one.stored().partition(),
        one.attempt(),
        one.leaseToken().counter());
  }

  private static TaskResult result(FakeNode.Work work) throws InterruptedException {
    WorkRequest request = work.next();
    return request.getResultsCount() > 0 ? request.getResults(0) : result(work);
  }

  /** Has one message of each group. */
  static seriatim.proto.v1.Task.Builder batch(long id, String... groups) {
    var batch = seriatim.proto.v1.Task.newBuilder().setId(id);
    for (String group : groups) {
      batch.addParts(FakeNode.task(0, group, 1));
    }
    return batch;
  }
}
