package seriatim.client;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static seriatim.client.FakeNode.task;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class StepOptionsTest extends WithFakeNode {
  private static final Duration DELAY = Duration.ofSeconds(30);

  @Test
  void postponesAWholeTaskByDefault() throws Exception {
    client
        .worker("t", "s")
        .messagesPerTask(2)
        .start(
            task -> {
              var later = new PostponeException(DELAY, "busy");
              throw task.group().equals("split") ? later.whole(false) : later;
            });
    var work = node.nextStream();
    work.give(task(1, "g", 2).setCanPark(true));
    assertTrue(work.next().getResults(0).getPostponesWhole());
    work.give(task(2, "split", 2).setCanPark(true));
    assertFalse(work.next().getResults(0).getPostponesWhole());
    work.give(task(3, "g", 2));
    assertTrue(work.next().getResults(0).getPostponesWhole());
  }

  @Test
  void sharesATimer() throws Exception {
    client.worker("t", "s").start(task -> task.setSharedTimer("a", DELAY, Message.of("")));
    var work = node.nextStream();
    work.give(task(1, "g", 1).setCanPark(true));
    assertTrue(work.next().getResults(0).getEffects().getTimers(0).getShared());
  }
}
