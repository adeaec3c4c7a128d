package seriatim.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static seriatim.client.FakeNode.take;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import seriatim.proto.v1.WorkRequest;

class WorkerStopTest extends WithFakeNode {
  private static final WorkRequest STOP = WorkRequest.newBuilder().setStop(true).build();

  @Test
  void sendsStopWithALimitOfZero() throws Exception {
    sendsStop(client.worker("t", "s"), worker -> worker.closeWithin(Duration.ZERO)).ended().get();
  }

  @Test
  void sendsStopWhenItsClientCloses() throws Exception {
    Worker worker = sendsStop(client.worker("t", "s"), running -> client.close());
    assertEquals("CLOSED NOT_APPLIED", FakeNode.failure(worker.ended()));
  }

  @Test
  void sendsStopWhenItsExecutorIsShutDown() throws Exception {
    var executor = Executors.newSingleThreadExecutor();
    Worker worker =
        sendsStop(client.worker("t", "s").executor(executor), running -> executor.shutdown());
    assertEquals("CLOSED NOT_APPLIED", FakeNode.failure(worker.ended()));
  }

  @Test
  void sendsNoStopIfAHandlerHasRunTheShutdownHook() throws Exception {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    String classes = System.getProperty("java.class.path");
    Process child =
        new ProcessBuilder(java, "-cp", classes, Exits.class.getName(), node.endpoint())
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    try {
      var work = node.nextStream();
      work.give(1, "g", 1);
      assertEquals(3, child.waitFor());
      assertEquals(List.of(), List.copyOf(work.requests()));
    } finally {
      child.destroyForcibly();
    }
  }

  private Worker sendsStop(Worker.Builder builder, Consumer<Worker> end) throws Exception {
    BlockingQueue<Task> begun = new LinkedBlockingQueue<>();
    Worker worker =
        builder.start(
            task -> {
              begun.add(task);
              new CountDownLatch(1).await();
            });
    var work = node.nextStream();
    work.give(1, "g", 1);
    Task task = take(begun);
    end.accept(worker);
    assertEquals(STOP, work.next());
    worker.ended().exceptionally(error -> null).get();
    assertTrue(task.isCancelled());
    assertEquals(List.of(), List.copyOf(work.requests()));
    return worker;
  }

  /** A service with the hook of the manual, whose handler ends the JVM. */
  static final class Exits {
    private Exits() {}

    public static void main(String[] arguments) {
      var hasHook = new CountDownLatch(1);
      Worker worker =
          SeriatimClient.builder(arguments[0])
              .build()
              .worker("t", "s")
              .start(
                  task -> {
                    hasHook.await();
                    System.exit(3);
                  });
      Runtime.getRuntime().addShutdownHook(new Thread(worker::close));
      hasHook.countDown();
    }
  }
}
