package seriatim.client;

import static org.junit.jupiter.api.Assertions.*;
import static seriatim.client.FakeNode.failure;

import io.grpc.InsecureChannelCredentials;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.*;
import org.junit.jupiter.api.*;
import seriatim.proto.v1.GetCapabilitiesResponse;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class SendQueuesTest {
  private final HeldFuture held = new HeldFuture();
  private FakeNode node;
  private Connections connections;
  private SendQueues queues;

  /** Stays open after its send has failed, as if the completing thread were slow. */
  private static final class HeldFuture extends CompletableFuture<List<Receipt>> {
    final Semaphore reached = new Semaphore(0), released = new Semaphore(0);

    @Override public boolean completeExceptionally(Throwable error) {
      reached.release();
      released.acquireUninterruptibly();
      return super.completeExceptionally(error);
    }
  }

  @BeforeEach
  void start() throws IOException {
    node = new FakeNode();
  }

  @AfterEach
  void stop() {
    held.released.release();
    connections.close();
    queues.close().join();
    node.close();
  }

  @Test
  void refusesSendsUntilAllFailedFuturesOfTheGroupAreDone() throws Exception {
    connect(node.endpoint());
    var cancelled = send("g", 5, new CompletableFuture<>());
    var request = node.nextProduce();
    send("g", 0, held);
    cancelled.cancel(false);
    request.conflict(7);
    held.reached.acquire();
    var early = send("g", 0, new CompletableFuture<>());
    held.released.release();
    assertEquals("EARLIER_FAILED NOT_APPLIED", failure(early));
    assertEquals("EARLIER_FAILED NOT_APPLIED", failure(held));
    var informed = send("g", 0, new CompletableFuture<>());
    node.nextProduce().store();
    assertEquals(1, informed.get().size());
  }

  @Test
  void remembersAnUnreportedFailureWhenItForgetsIdleGroups() throws Exception {
    connect(node.endpoint());
    send("g", 5, held);
    var first = node.nextProduce();
    first.conflict(7);
    held.reached.acquire();
    // A new producer id shows that the idle groups are forgotten.
    long firstId = first.request().getProducerId();
    for (long round = 0, id = firstId; id == firstId; round++) {
      for (int i = 0; i < 1_000; i++) send(round + "-" + i, 0, new CompletableFuture<>());
      for (int stored = 0; stored < 1_000; ) {
        var request = node.nextProduce();
        id = Math.max(id, request.request().getProducerId());
        stored += request.request().getMessagesCount();
        request.store();
      }
    }
    var early = send("g", 0, new CompletableFuture<>());
    held.released.release();
    assertEquals("EARLIER_FAILED NOT_APPLIED", failure(early));
  }

  @Test
  void goesOnAfterAnEndpointForWhichGrpcMakesNoChannel() throws Exception {
    connect("my_node:7101", node.endpoint());
    var sent = send("g", 0, new CompletableFuture<>());
    node.nextProduce().store();
    assertEquals(1, sent.get().size());
  }

  private void connect(String... endpoints) {
    connections = new Connections(List.of(endpoints), InsecureChannelCredentials.create(), "");
    var limits = GetCapabilitiesResponse.newBuilder().setRequestBytesMax(4_000_000).setRequestMessagesMax(1_000);
    queues = new Producer(connections, limits.build(), 50_000, Long.MAX_VALUE).queues;
  }

  private CompletableFuture<List<Receipt>> send(String group, long expected, CompletableFuture<List<Receipt>> future) {
    var messages = List.of(seriatim.proto.v1.Message.newBuilder().setMessageGroup(group).build());
    queues.add(new SendQueues.Key("t", group),
        new SendQueues.Send(messages, List.of(), 1, expected, Connections.nowMs(), future));
    return future;
  }
}
