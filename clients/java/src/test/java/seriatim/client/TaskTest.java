package seriatim.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static seriatim.client.FakeNode.take;
import static seriatim.client.FakeNode.task;
import static seriatim.proto.v1.TaskOutcome.TASK_OUTCOME_DONE;
import static seriatim.proto.v1.TaskOutcome.TASK_OUTCOME_FAILED;
import static seriatim.proto.v1.TaskOutcome.TASK_OUTCOME_NOT_STARTED;
import static seriatim.proto.v1.TaskOutcome.TASK_OUTCOME_PARKED;
import static seriatim.proto.v1.TaskOutcome.TASK_OUTCOME_REJECTED;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import seriatim.client.serde.Deserializer;
import seriatim.client.serde.JsonSerde;
import seriatim.client.serde.Serde;
import seriatim.proto.v1.Effects;
import seriatim.proto.v1.TaskProgress;
import seriatim.proto.v1.TaskResult;
import seriatim.proto.v1.WorkRequest;
import seriatim.proto.v1.WorkResponse;

class TaskTest extends WithFakeNode {
  private static final Serde<Integer> NUMBER = JsonSerde.of(Integer.class);

  private final BlockingQueue<Long> begun = new LinkedBlockingQueue<>();
  private final Semaphore finishes = new Semaphore(0);

  @Test
  void keepsTheMeaningOfWrappedSignals() throws Exception {
    client
        .worker("t", "s")
        .start(
            task -> {
              var signal =
                  task.group().equals("reject")
                      ? new RejectException("no")
                      : new PostponeException(Duration.ofDays(1), "busy");
              throw new CompletionException(new IllegalStateException(signal));
            });
    var work = node.nextStream();
    work.give(1, "reject", 1);
    assertEquals(TASK_OUTCOME_REJECTED, work.next().getResults(0).getOutcome());
    work.give(2, "postpone", 1);
    var postponed = work.next().getResults(0);
    assertEquals(86_400_000, postponed.getPostponeMs());
    assertEquals("busy", postponed.getReason());
  }

  @Test
  void keepsFailuresOrFailsAtANodeThatCannot() throws Exception {
    client
        .worker("t", "s")
        .start(
            task -> {
              if (task.group().equals("forgets")) {
                throw new PostponeException(Duration.ofSeconds(1), "busy", false);
              }
              task.postpone(Duration.ofSeconds(1), "busy");
            });
    var work = node.nextStream();
    work.give(1, "g", 1);
    assertTrue(work.next().getResults(0).getKeepsFailures());
    work.give(2, "forgets", 1);
    assertFalse(work.next().getResults(0).getKeepsFailures());
  }

  @Test
  void escapesGroupsAndErrorsInItsLog() throws Exception {
    var lines = new LinkedBlockingQueue<String>();
    var logger = Logger.getLogger("seriatim.client");
    logger.setFilter(
        entry ->
            entry.getMessage().contains("evil") && lines.add(new SimpleFormatter().format(entry)));
    try {
      client
          .worker("t", "s")
          .start(
              task -> {
                var error = new IllegalStateException("outer", new IOException("a\033[2J"));
                error.addSuppressed(new IOException("b\nforged"));
                throw error;
              });
      node.nextStream().give(1, "evil\033]0;", 1);
      String line = take(lines);
      for (String part : List.of("evil\\u001b]0;", "a\\u001b[2J", "b\\u000aforged", "TaskTest")) {
        assertTrue(line.contains(part), line);
      }
      assertFalse(line.contains("\033"));
    } finally {
      logger.setFilter(null);
    }
  }

  @Test
  void rejectsAnUnreadableMessageAndParksForAnUnreadableState() throws Exception {
    client
        .worker("t", "s")
        .start(task -> task.setState(NUMBER, task.state(NUMBER).orElse(0) + task.value(NUMBER)));
    var work = node.nextStream();
    work.give(task(1, "g", 1).setCanPark(true));
    assertEquals(TASK_OUTCOME_REJECTED, work.next().getResults(0).getOutcome());
    work.give(task(2, "g", 1).setState(ByteString.copyFromUtf8("null")).setCanPark(true));
    assertEquals(TASK_OUTCOME_PARKED, work.next().getResults(0).getOutcome());
    work.give(task(3, "g", 1).setState(ByteString.copyFromUtf8("?")));
    assertEquals(TASK_OUTCOME_REJECTED, work.next().getResults(0).getOutcome());
  }

  @Test
  void repliesOnlyInAStep() throws Exception {
    client.worker("t", "s").start(task -> task.reply(NUMBER, 7));
    var work = node.nextStream();
    work.give(task(1, "g", 1));
    assertFalse(work.next().getResults(0).hasEffects());
    work.give(task(2, "g", 1).setCanPark(true));
    assertEquals(
        "7", work.next().getResults(0).getEffects().getReplies(0).getValue().toStringUtf8());
  }

  @Test
  void givesMessagesAheadInTasksOfItsOwnSize() throws Exception {
    var seen = new ConcurrentLinkedQueue<List<Long>>();
    client
        .worker("t", "s")
        .messagesPerTask(2)
        .start(
            task -> {
              seen.add(task.messages().stream().map(StoredMessage::sequence).toList());
              task.markDone(1);
              if (task.messages().get(0).sequence() == 3) {
                throw new RejectException("no");
              }
            });
    var work = node.nextStream();
    assertTrue(work.status().getTakesAhead());
    assertFalse(work.status().getTakesAhead());
    // On a busy machine, the worker gives the task back after its first call.
    TaskResult result = null;
    for (int id = 1; result == null || result.getOutcome() == TASK_OUTCOME_NOT_STARTED; id++) {
      seen.clear();
      work.give(id, "g", 6);
      result = work.next().getResults(0);
    }
    assertEquals(List.of(List.of(1L, 2L), List.of(3L, 4L)), List.copyOf(seen));
    assertEquals(TASK_OUTCOME_REJECTED, result.getOutcome());
    assertEquals(3, result.getDoneMessages());
  }

  @Test
  void reportsProgressAndStartsNoFurtherCallAfterAStop() throws Exception {
    var worker = client.worker("t", "s").start(this::waitForFinish);
    var work = node.nextStream();
    work.status();
    work.give(1, "g", 3);
    take(begun);
    assertEquals(
        List.of(TaskProgress.newBuilder().setTask(1).build()), work.status().getProgressList());
    worker.stop(Duration.ofMinutes(1));
    assertTrue(work.next().getStop());
    finishes.release();
    var result = work.next().getResults(0);
    assertEquals(TASK_OUTCOME_NOT_STARTED, result.getOutcome());
    assertEquals(1, result.getDoneMessages());
  }

  @Test
  void tellsItsFreeSlotsAndGivesBackWhatItCannotStart() throws Exception {
    client
        .worker("t", "s")
        .concurrency(2)
        .taskTimeout(Duration.ofMillis(2))
        .start(this::waitForFinish);
    var old = node.nextStream();
    old.give(1, "hung", 1);
    take(begun);
    old.responses().onError(FakeNode.refusal("SHUTTING_DOWN"));
    var work = node.nextStream();
    assertEquals(List.of("2", "1"), node.sent(Headers.WORKER_SLOTS));
    work.status();
    work.give(1, "hung", 1);
    assertEquals(TASK_OUTCOME_NOT_STARTED, work.next().getResults(0).getOutcome());
    finishes.release();
    assertEquals(2, work.next().getSlots().getSlots());
  }

  @Test
  void sendsAResultWhileItsThreadIsBlockedInTheNextTask() throws Exception {
    client
        .worker("t", "s")
        .concurrency(2)
        .start(
            task -> {
              if (task.group().equals("slow")) {
                waitForFinish(task);
              }
            });
    var work = node.nextStream();
    work.responses()
        .onNext(
            WorkResponse.newBuilder()
                .addTasks(task(1, "quick", 1))
                .addTasks(task(2, "slow", 1))
                .build());
    assertEquals(1, work.next().getResults(0).getTask());
    finishes.release();
  }

  @Test
  void sendsGatheredResultsTogetherButNoOversizedRequest() {
    var requests = new ArrayList<WorkRequest>();
    var outbox = new Outbox(requests::add, 1, true);
    var large = Effects.newBuilder().setState(ByteString.copyFrom(new byte[2 << 20]));
    outbox.add(TaskResult.newBuilder().setTask(1).build());
    outbox.add(TaskResult.newBuilder().setTask(2).build());
    outbox.add(TaskResult.newBuilder().setTask(3).setEffects(large).build());
    outbox.flush();
    assertEquals(List.of(2, 1), requests.stream().map(WorkRequest::getResultsCount).toList());
  }

  @Test
  void runsOnAnExecutorAndEndsWhenThatIsShutDown() throws Exception {
    var names = new LinkedBlockingQueue<String>();
    ExecutorService executor = Executors.newSingleThreadExecutor(work -> new Thread(work, "mine"));
    var worker =
        client
            .worker("t", "s")
            .executor(executor)
            .start(task -> names.add(Thread.currentThread().getName()));
    var work = node.nextStream();
    work.give(1, "g", 1);
    assertEquals(TASK_OUTCOME_DONE, work.next().getResults(0).getOutcome());
    assertEquals("mine", take(names));
    executor.shutdown();
    assertEquals("CLOSED NOT_APPLIED", FakeNode.failure(worker.ended()));
  }

  @Test
  void reportsEachChangeOfItsStatus() throws Exception {
    var changes = new LinkedBlockingQueue<WorkerStatus>();
    var worker = client.worker("t", "s").onStatus(changes::add).start(task -> {});
    var work = node.nextStream();
    work.status(2);
    assertEquals(new WorkerStatus(WorkerStatus.State.PARTIAL, List.of(2)), take(changes));
    assertEquals("DEADLINE", refusal(() -> worker.awaitConnected(Duration.ofMillis(1))));
    work.status();
    worker.awaitConnected(Duration.ofSeconds(30));
    work.responses().onError(FakeNode.refusal("UNKNOWN_SUBSCRIPTION"));
    assertEquals(WorkerStatus.State.CONNECTED, take(changes).state());
    assertEquals(WorkerStatus.State.DISCONNECTED, take(changes).state());
    assertEquals(
        "UNKNOWN_SUBSCRIPTION", refusal(() -> worker.awaitConnected(Duration.ofSeconds(30))));
  }

  @Test
  void givesTheRestBackAfterAnInterrupt() throws Exception {
    client.worker("t", "s").start(task -> Thread.currentThread().interrupt());
    var work = node.nextStream();
    work.status();
    work.give(1, "g", 3);
    var result = work.next().getResults(0);
    assertEquals(TASK_OUTCOME_NOT_STARTED, result.getOutcome());
    assertEquals(1, result.getDoneMessages());
  }

  @Test
  void failsATaskWhoseExceptionCannotDescribeItself() throws Exception {
    var broken =
        new IllegalStateException() {
          private static final long serialVersionUID = 1L;

          @Override
          public String getMessage() {
            throw new AssertionError();
          }
        };
    client
        .worker("t", "s")
        .start(
            task -> {
              throw broken;
            });
    var work = node.nextStream();
    work.give(1, "g", 1);
    assertEquals(TASK_OUTCOME_FAILED, work.next().getResults(0).getOutcome());
  }

  @Test
  void rejectsOnlyIfTheBytesAreToBlameAndQuotesNone() throws Exception {
    Map<String, Deserializer<?>> deserializers =
        Map.of(
            "setup",
            JsonSerde.of(Runnable.class),
            "away",
            bytes -> {
              throw new ConnectException();
            },
            "bytes",
            NUMBER);
    client.worker("t", "s").start(task -> task.value(deserializers.get(task.group())));
    var work = node.nextStream();
    work.give(task(1, "setup", 1).setMessages(0, Message.of("{}").toWire("setup")));
    assertEquals(TASK_OUTCOME_FAILED, work.next().getResults(0).getOutcome());
    work.give(2, "away", 1);
    assertEquals(TASK_OUTCOME_FAILED, work.next().getResults(0).getOutcome());
    work.give(3, "bytes", 1);
    var rejected = work.next().getResults(0);
    assertEquals(TASK_OUTCOME_REJECTED, rejected.getOutcome());
    assertFalse(rejected.getReason().contains("m1"));
  }

  @Test
  void readsItsOwnChangeOfTheState() throws Exception {
    client
        .worker("t", "s")
        .start(
            task -> {
              task.setState(NUMBER, 1);
              task.setState(NUMBER, task.state(NUMBER).orElse(0) + 1);
            });
    var work = node.nextStream();
    work.give(1, "g", 1);
    assertEquals("2", work.next().getResults(0).getEffects().getState().toStringUtf8());
  }

  @Test
  void goesOnAfterItsExecutorHasDroppedARunner() throws Exception {
    var dropped = new AtomicBoolean();
    Executor lossy =
        runner -> {
          if (dropped.getAndSet(true)) {
            runner.run();
          }
        };
    client.worker("t", "s").taskTimeout(Duration.ofMillis(2)).executor(lossy).start(task -> {});
    var work = node.nextStream();
    work.give(1, "g", 1);
    assertEquals(TASK_OUTCOME_DONE, work.next().getResults(0).getOutcome());
  }

  @Test
  void hasOnlyOneMethodNamedClose() throws Exception {
    var worker = client.worker("t", "s").start(task -> {});
    var work = node.nextStream();
    // With an overload, this line would not compile.
    Future<?> closed = Threads.POOL.submit(worker::close);
    assertTrue(work.next().getStop());
    work.responses().onCompleted();
    assertNull(closed.get());
  }

  @Test
  void warnsOfALostTaskAndOfAHandlerThatKeepsRunning() throws Exception {
    var lines = new LinkedBlockingQueue<String>();
    var logger = Logger.getLogger("seriatim.client");
    logger.setFilter(
        entry -> entry.getMessage().contains("stubborn") && lines.add(entry.getMessage()));
    try {
      client
          .worker("t", "s")
          .taskTimeout(Duration.ofMillis(1))
          .stuckAfterMs(0)
          .start(this::waitForFinish);
      var work = node.nextStream();
      work.give(1, "stubborn", 1);
      take(begun);
      work.responses().onNext(WorkResponse.newBuilder().addLostTasks(1).build());
      assertTrue(take(lines).contains("time limit"));
      assertTrue(take(lines).contains("holds its slot"));
    } finally {
      logger.setFilter(null);
      finishes.release();
    }
  }

  @Test
  void cancelsAllHandlersIfTheWarningsGetNoThread() throws Exception {
    int count = 64;
    var interrupted = new Semaphore(0);
    client
        .worker("t", "s")
        .concurrency(count)
        .start(
            task -> {
              begun.add(task.message().sequence());
              try {
                finishes.acquire();
              } catch (InterruptedException expected) {
                interrupted.release();
              }
            });
    var work = node.nextStream();
    for (int id = 1; id <= count; id++) {
      work.give(id, "g" + id, 1);
      take(begun);
    }
    var pool = (ThreadPoolExecutor) Threads.POOL;
    var factory = pool.getThreadFactory();
    pool.setThreadFactory(
        action -> {
          if (Stream.of(new Throwable().getStackTrace())
              .anyMatch(frame -> frame.getClassName().equals(HandlerPool.class.getName()))) {
            throw new OutOfMemoryError("unable to create native thread");
          }
          return factory.newThread(action);
        });
    try {
      work.responses().onError(io.grpc.Status.UNAVAILABLE.asException());
      assertTrue(interrupted.tryAcquire(count, 10, TimeUnit.SECONDS));
    } finally {
      pool.setThreadFactory(factory);
      finishes.release(count);
    }
  }

  @Test
  void closesFromItsOwnHandlerWithoutWaiting() throws Exception {
    var self = new CompletableFuture<Worker>();
    self.complete(client.worker("t", "s").start(task -> self.get().close()));
    var work = node.nextStream();
    work.give(1, "g", 1);
    var request = work.next();
    request = request.getResultsCount() > 0 ? request : work.next();
    assertEquals(TASK_OUTCOME_DONE, request.getResults(0).getOutcome());
  }

  @Test
  void givesATypedHandlerItsValue() throws Exception {
    var values = new LinkedBlockingQueue<Integer>();
    client.worker(new Topic<>("t", NUMBER), "s").start((task, value) -> values.add(value));
    var work = node.nextStream();
    work.give(task(1, "g", 1).setMessages(0, Message.of("7").toWire("g")));
    assertEquals(7, take(values));
  }

  @Test
  void refusesCountsThatNoNodeTakes() {
    assertEquals("INVALID_ARGUMENT", refusal(() -> client.worker("t", "s").concurrency(0)));
    assertEquals("INVALID_ARGUMENT", refusal(() -> client.worker("t", "s").messagesPerTask(1_025)));
  }

  private void waitForFinish(Task task) {
    begun.add(task.message().sequence());
    finishes.acquireUninterruptibly();
  }
}
