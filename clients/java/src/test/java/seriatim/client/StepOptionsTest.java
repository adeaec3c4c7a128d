package seriatim.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static seriatim.client.FakeNode.task;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class StepOptionsTest extends WithFakeNode {
  private static final Duration DELAY = Duration.ofSeconds(30);

  @Test
  void postponesAWholeStepIfTheNodeCanAndOtherwiseWarnsOnce() throws Exception {
    client
        .worker("t", "s")
        .messagesPerTask(2)
        .start(task -> task.postpone(new PostponeException(DELAY, "busy").whole()));
    var work = node.nextStream();
    try (var warnings = new LoggedWarnings()) {
      for (int id = 1; id <= 3; id++) {
        work.give(task(id, "g", 2).setCanPark(true).setCanPostponeWhole(id == 1));
        assertEquals(id == 1, work.next().getResults(0).getPostponesWhole());
        assertEquals(id == 1 ? 0 : 1, warnings.with("whole").size());
      }
    }
  }

  @Test
  void sharesATimerAsTheNodeAllows() throws Exception {
    client.worker("t", "s").start(task -> task.setSharedTimer("a", DELAY, Message.of("")));
    var work = node.nextStream();
    work.give(task(1, "g", 1).setCanReply(true).setCanShareTimers(true));
    assertTrue(work.next().getResults(0).getEffects().getTimers(0).getShared());
    work.give(task(2, "g", 1).setCanReply(true));
    assertTrue(work.next().getResults(0).getReason().contains("upgrade the cluster"));
    work.give(task(3, "g", 1));
    assertFalse(work.next().getResults(0).getEffects().getTimers(0).getShared());
  }
}
