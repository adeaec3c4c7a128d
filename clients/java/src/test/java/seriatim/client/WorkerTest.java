package seriatim.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static seriatim.client.FakeNode.take;
import static seriatim.proto.v1.TaskOutcome.TASK_OUTCOME_DONE;
import static seriatim.proto.v1.TaskOutcome.TASK_OUTCOME_FAILED;
import static seriatim.proto.v1.TaskOutcome.TASK_OUTCOME_POSTPONED;
import static seriatim.proto.v1.TaskOutcome.TASK_OUTCOME_REJECTED;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import seriatim.client.serde.Serde;
import seriatim.proto.v1.WorkResponse;

class WorkerTest extends WithFakeNode {
  private final BlockingQueue<Task> begun = new LinkedBlockingQueue<>();
  private final Semaphore finishes = new Semaphore(0);

  @Test
  void reportsHowTheHandlerEnded() throws Exception {
    client
        .worker("t", "s")
        .start(
            task -> {
              task.markDone(task.group().equals("error") ? 3 : 1);
              if (task.group().equals("error")) {
                throw new AssertionError("x".repeat(5_000));
              }
              if (task.group().equals("reject")) {
                throw new RejectException("no");
              }
            });
    var work = node.nextStream();
    work.give(1, "done", 3);
    assertEquals(TASK_OUTCOME_DONE, work.next().getResults(0).getOutcome());
    work.give(2, "reject", 3);
    var rejected = work.next().getResults(0);
    assertEquals(TASK_OUTCOME_REJECTED, rejected.getOutcome());
    assertEquals(1, rejected.getDoneMessages());
    work.give(3, "error", 3);
    var failed = work.next().getResults(0);
    assertEquals(TASK_OUTCOME_FAILED, failed.getOutcome());
    assertEquals(2, failed.getDoneMessages());
    assertEquals(1_024, failed.getReason().length());
  }

  @Test
  void logsLongRetriesLessAndLess() {
    var logged = IntStream.range(1, 200).filter(Delivery::isLogged).boxed().toList();
    assertEquals(List.of(1, 2, 3, 4, 5, 8, 16, 32, 64, 128), logged);
  }

  @Test
  void numbersItsStreams() throws Exception {
    client.worker("t", "s").start(task -> {});
    node.nextStream().responses().onError(FakeNode.refusal("SHUTTING_DOWN"));
    node.nextStream();
    client.worker("t", "s").start(task -> {});
    node.nextStream();
    var names = node.sent(Headers.WORKER_STREAM);
    assertTrue(names.get(0).matches("[0-9a-f-]{36}/1"));
    assertEquals(names.get(0).replace("/1", "/2"), names.get(1));
    assertNotEquals(names.get(0), names.get(2));
  }

  @Test
  void postponesForAMillisecondToADay() throws Exception {
    client
        .worker("t", "s")
        .start(
            task -> {
              task.markDone(1);
              task.postpone(Duration.ofMillis(Long.parseLong(task.group())), "busy");
            });
    var work = node.nextStream();
    long[] asked = {-5, 1_500, 86_400_000};
    long[] sent = {1, 1_500, 86_400_000};
    for (int i = 0; i < asked.length; i++) {
      work.give(i + 1, Long.toString(asked[i]), 3);
      var result = work.next().getResults(0);
      assertEquals(TASK_OUTCOME_POSTPONED, result.getOutcome());
      assertEquals(sent[i], result.getPostponeMs());
      assertEquals("busy", result.getReason());
      assertEquals(1, result.getDoneMessages());
    }
    work.give(4, "86400001", 3);
    assertEquals(TASK_OUTCOME_FAILED, work.next().getResults(0).getOutcome());
  }

  @Test
  void sendsOnlyEffectsThatANodeCanRead() throws Exception {
    client
        .worker("t", "s")
        .start(
            task -> {
              task.setTimer("a", Duration.ofMillis(1), Message.of(""));
              if (task.group().equals("large")) {
                task.setState(Serde.bytes(), new byte[9 << 20]);
              }
              if (task.group().equals("negative")) {
                task.setTimer("b", Instant.ofEpochMilli(-1), Message.of(""));
              }
              if (task.group().equals("surrogate")) {
                task.emit("t", "\ud800", Message.of(""));
              }
              for (int i = 0; task.group().equals("many") && i < 1_024; i++) {
                task.emit("t", "g", Message.of(""));
              }
            });
    var work = node.nextStream();
    String[] groups = {"valid", "large", "negative", "surrogate", "many"};
    for (int i = 0; i < groups.length; i++) {
      work.give(i + 1, groups[i], 1);
      var result = work.next().getResults(0);
      assertEquals(
          i == 0 ? TASK_OUTCOME_DONE : TASK_OUTCOME_FAILED, result.getOutcome(), groups[i]);
      assertEquals(i == 0, result.hasEffects());
      if (i == 0) {
        assertEquals(1, result.getEffects().getTimers(0).getAfterMs());
      }
    }
  }

  @Test
  void interruptsALostTaskAndStillAnswersIt() throws Exception {
    client.worker("t", "s").start(this::waitForFinish);
    var work = node.nextStream();
    work.give(1, "g", 1);
    Task task = take(begun);
    work.heartbeat();
    work.responses().onNext(WorkResponse.newBuilder().addLostTasks(1).build());
    assertEquals(1, work.next().getResults(0).getTask());
    assertTrue(task.isCancelled());
  }

  @Test
  void countsTheHandlersOfAnEndedStreamAndDropsTheirResults() throws Exception {
    client
        .worker("t", "s")
        .concurrency(2)
        .start(
            task -> {
              begun.add(task);
              if (task.group().equals("stubborn")) {
                finishes.acquireUninterruptibly();
              } else {
                new CountDownLatch(1).await();
              }
            });
    var old = node.nextStream();
    old.give(1, "stubborn", 1);
    Task first = take(begun);
    old.responses().onError(FakeNode.refusal("SHUTTING_DOWN"));
    var work = node.nextStream();
    assertTrue(first.isCancelled());
    work.give(1, "stubborn", 1);
    work.give(2, "second", 1);
    work.give(3, "third", 1);
    assertEquals("second", take(begun).group());
    work.heartbeat();
    assertNull(begun.poll());
    finishes.release();
    assertEquals("stubborn", take(begun).group());
    work.heartbeat();
    finishes.release();
    assertEquals(1, work.next().getResults(0).getTask());
    assertEquals("third", take(begun).group());
  }

  @Test
  void finishesATaskThatArrivesAfterTheStop() throws Exception {
    var worker = client.worker("t", "s").start(task -> {});
    var work = node.nextStream();
    worker.stop(Duration.ofMinutes(1));
    assertTrue(work.next().getStop());
    work.give(1, "g", 1);
    assertEquals(TASK_OUTCOME_DONE, work.next().getResults(0).getOutcome());
    assertFalse(worker.ended().isDone());
    work.responses().onCompleted();
    worker.close();
  }

  @Test
  void cancelsItsHandlersWhenTheStopTakesTooLong() throws Exception {
    var worker = client.worker("t", "s").start(this::waitForFinish);
    node.nextStream().give(1, "g", 1);
    Task task = take(begun);
    worker.stop(Duration.ofMillis(1));
    worker.ended().get();
    assertTrue(task.isCancelled());
  }

  @Test
  void endsWithAnErrorThatANewStreamCannotFix() throws Exception {
    var worker = client.worker("t", "s").start(task -> {});
    node.nextStream().responses().onError(FakeNode.refusal("UNKNOWN_SUBSCRIPTION"));
    assertEquals("UNKNOWN_SUBSCRIPTION NOT_APPLIED", FakeNode.failure(worker.ended()));
    assertThrows(SeriatimException.class, worker::close);
  }

  @Test
  void endsAtAServerThatLacksTheCall() throws Exception {
    var worker = client.worker("t", "s").start(task -> {});
    node.nextStream().responses().onError(io.grpc.Status.UNIMPLEMENTED.asException());
    assertEquals("UNSUPPORTED UNKNOWN", FakeNode.failure(worker.ended()));
  }

  @Test
  void goesOnAfterTheNotFoundOfAProxy() throws Exception {
    try (var proxy = new ProxyWithoutRoute();
        var proxied =
            SeriatimClient.builder(proxy.endpoint(), node.endpoint())
                .beginAtFirstEndpoint()
                .build()) {
      proxied.worker("t", "s").start(task -> {});
      proxy.answerNotFound();
      node.nextStream().heartbeat();
    }
  }

  @Test
  void runsOneHandlerForTheMessagesWithoutGroupOfEachPartition() throws Exception {
    client
        .worker("t", "s")
        .concurrency(3)
        .start(
            task -> {
              begun.add(task);
              if (task.wire.getPartition() == 0) {
                finishes.acquireUninterruptibly();
              }
            });
    var old = node.nextStream();
    old.give(1, "", 1, 0);
    take(begun);
    old.responses().onError(FakeNode.refusal("SHUTTING_DOWN"));
    var work = node.nextStream();
    work.give(1, "", 1, 0);
    work.give(2, "", 1, 1);
    assertEquals(2, work.next().getResults(0).getTask());
    assertEquals(1, take(begun).wire.getPartition());
    assertNull(begun.poll());
    finishes.release(2);
    assertEquals(1, work.next().getResults(0).getTask());
  }

  @Test
  void cancelsItsHandlersAtOnceWithALimitOfZero() throws Exception {
    var worker = client.worker("t", "s").start(this::waitForFinish);
    node.nextStream().give(1, "g", 1);
    Task task = take(begun);
    worker.stop(Duration.ZERO);
    worker.ended().get();
    assertTrue(task.isCancelled());
  }

  @Test
  void findsARejectionInTheExceptionOfAFuture() throws Exception {
    client
        .worker("t", "s")
        .start(
            task -> {
              var future = CompletableFuture.failedFuture(new RejectException("no"));
              if (task.group().equals("join")) {
                future.join();
              } else {
                future.get();
              }
            });
    var work = node.nextStream();
    work.give(1, "join", 1);
    assertEquals(TASK_OUTCOME_REJECTED, work.next().getResults(0).getOutcome());
    work.give(2, "get", 1);
    assertEquals(TASK_OUTCOME_REJECTED, work.next().getResults(0).getOutcome());
  }

  private void waitForFinish(Task task) throws InterruptedException {
    begun.add(task);
    finishes.acquire();
  }
}
