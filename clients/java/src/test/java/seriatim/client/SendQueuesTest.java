package seriatim.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static seriatim.client.FakeNode.failure;

import io.grpc.InsecureChannelCredentials;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SendQueuesTest extends WithFakeNode {
  private final HeldFuture held = new HeldFuture();
  private Producer producer;

  /** Stays open after its send has failed, as if the completing thread were slow. */
  private static final class HeldFuture extends CompletableFuture<SendResult> {
    final Semaphore reached = new Semaphore(0);
    final Semaphore released = new Semaphore(0);

    @Override
    public boolean completeExceptionally(Throwable error) {
      reached.release();
      released.acquireUninterruptibly();
      return super.completeExceptionally(error);
    }
  }

  @BeforeEach
  void start() {
    producer = client.producer();
  }

  @AfterEach
  void stop() {
    held.released.release();
  }

  @Test
  void refusesSendsUntilAllFailedFuturesOfTheGroupAreDone() throws Exception {
    var cancelled = producer.send(request("").withExpectedSequence(4));
    var request = node.nextProduce();
    sendHeld(request(""));
    cancelled.cancel(false);
    request.conflict(7);
    held.reached.acquire();
    var early = producer.trySend(request(""));
    held.released.release();
    assertEquals("EARLIER_FAILED NOT_APPLIED", failure(early));
    assertEquals("EARLIER_FAILED NOT_APPLIED", failure(held));
    assertTrue(held.handle((result, thrown) -> SeriatimException.from(thrown)).get().isRetryable());
    var informed = producer.send(request(""));
    node.nextProduce().store();
    assertEquals(1, informed.get().receipts().size());
  }

  @Test
  void remembersAnUnreportedFailureWhenItForgetsIdleGroups() throws Exception {
    sendHeld(request("").withExpectedSequence(4));
    var first = node.nextProduce();
    first.conflict(7);
    held.reached.acquire();
    // A new producer id shows that the idle groups are forgotten.
    long firstId = first.request().getProducerId();
    for (long round = 0, id = firstId; id == firstId; round++) {
      for (int i = 0; i < 1_000; i++) {
        producer.trySend(SendRequest.of("t", round + "-" + i, Message.of("")));
      }
      for (int stored = 0; stored < 1_000; ) {
        var request = node.nextProduce();
        id = Math.max(id, request.request().getProducerId());
        stored += request.request().getMessagesCount();
        request.store();
      }
    }
    var early = producer.trySend(request(""));
    held.released.release();
    assertEquals("EARLIER_FAILED NOT_APPLIED", failure(early));
  }

  @Test
  void countsAFailureAsLostIfItsFutureIsNotDoneAtTheClose() throws Exception {
    sendHeld(request(""));
    node.nextProduce().refuse("UNKNOWN_TOPIC");
    held.reached.acquire();
    producer.queues.close();
    held.released.release();
    assertEquals(1, assertThrows(LostSendsException.class, producer::close).count());
  }

  @Test
  void goesOnAfterAnEndpointForWhichGrpcMakesNoChannel() {
    var credentials = new Credentials(InsecureChannelCredentials::create, null);
    var connections = new Connections(List.of("my_node:7101", node.endpoint()), 0, credentials);
    var limits = new SendLimits(connections, 30_000);
    limits.await();
    connections.close();
    assertEquals(1_000, limits.current().getMessageBytesMax());
  }

  private void sendHeld(SendRequest request) {
    var encoder = new SendEncoder(new SendLimits(client.connections, 30_000));
    var caller = new Caller(Caller.Kind.TRYING, held, held::complete, Long.MAX_VALUE);
    producer.queues.add(encoder.encode(request, caller, null));
  }
}
