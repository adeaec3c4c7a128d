package seriatim.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static seriatim.client.FakeNode.async;
import static seriatim.client.FakeNode.failure;
import static seriatim.client.FakeNode.take;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import seriatim.client.admin.CancelMessagesOptions;
import seriatim.proto.v1.CancelMessagesResponse;
import seriatim.proto.v1.SubscriptionsGrpc;
import seriatim.proto.v1.WorkResponse;

class CancelTest extends WithFakeNode {
  @Test
  void repeatsOnlyACancelWithASequence() throws Exception {
    var method = SubscriptionsGrpc.getCancelMessagesMethod();
    var cancelled = async(() -> client.admin().cancel("t", "s", "g", 3));
    node.next(method).loseAnswer();
    var repeat = node.next(method);
    assertEquals(3, repeat.request().getUpTo());
    repeat.reply(CancelMessagesResponse.newBuilder().setCancelled(2).build());
    assertEquals(2, cancelled.get());

    var all = new CancelMessagesOptions().all(true);
    cancelled = async(() -> client.admin().cancel("t", "s", "g", all));
    node.next(method).loseAnswer();
    assertEquals("PEER_UNREACHABLE UNKNOWN", failure(cancelled));
  }

  @Test
  void letsAHandlerTellACancelFromALostLease() throws Exception {
    BlockingQueue<Task> begun = new LinkedBlockingQueue<>();
    client
        .worker("t", "s")
        .start(
            task -> {
              begun.add(task);
              new CountDownLatch(1).await();
            });
    var work = node.nextStream();
    work.give(1, "g", 1);
    Task cancelled = take(begun);
    work.responses().onNext(WorkResponse.newBuilder().addLostTasks(1).addCancelledTasks(1).build());
    assertEquals(1, work.next().getResults(0).getTask());
    assertTrue(cancelled.isMessageCancelled());

    work.give(2, "g", 1);
    Task lost = take(begun);
    work.responses().onNext(WorkResponse.newBuilder().addLostTasks(2).build());
    assertEquals(2, work.next().getResults(0).getTask());
    assertFalse(lost.isMessageCancelled());
  }
}
