package seriatim.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static seriatim.client.FakeNode.task;
import static seriatim.proto.v1.TaskOutcome.TASK_OUTCOME_DONE;
import static seriatim.proto.v1.TaskOutcome.TASK_OUTCOME_NOT_STARTED;
import static seriatim.proto.v1.TaskOutcome.TASK_OUTCOME_REJECTED;

import com.google.protobuf.ByteString;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import seriatim.client.serde.JsonSerde;
import seriatim.client.serde.Serde;
import seriatim.proto.v1.Effects;
import seriatim.proto.v1.TaskResult;
import seriatim.proto.v1.TimerChange;
import seriatim.proto.v1.WorkRequest;
import seriatim.proto.v1.WorkResponse;
import seriatim.proto.v1.WorkStatus;

class StepChainTest extends WithFakeNode {
  private static final Serde<Integer> NUMBER = JsonSerde.of(Integer.class);

  @Test
  void asksForStepsAheadOnlyIfTheNodeOffersThem() throws Exception {
    client.worker("t", "s").start(task -> {});
    assertFalse(node.nextStream().status().getTakesStepsAhead());
  }

  @Test
  void givesEachStepItsOwnResultUntilOneFails() throws Exception {
    client
        .worker("t", "s")
        .start(
            task -> {
              task.setState(NUMBER, task.state(NUMBER).orElse(0) + 1);
              if (task.messages().get(0).sequence() == 3) {
                throw new RejectException("no");
              }
            });
    var work = node.nextStream();
    var offer = WorkStatus.newBuilder().setGivesStepsAhead(true);
    work.responses().onNext(WorkResponse.newBuilder().setStatus(offer).build());
    assertTrue(work.next().getTakesStepsAhead());
    var results = new ArrayDeque<TaskResult>();
    // On a busy machine, the worker gives the task back early.
    do {
      results.clear();
      work.give(task(1, "g", 4).setCanPark(true).setState(ByteString.copyFromUtf8("5")));
      while (results.isEmpty() || results.getLast().getOutcome() == TASK_OUTCOME_DONE) {
        results.addAll(work.next().getResultsList());
      }
    } while (results.getLast().getOutcome() == TASK_OUTCOME_NOT_STARTED);
    assertEquals(
        List.of("6", "7", ""),
        results.stream().map(one -> one.getEffects().getState().toStringUtf8()).toList());
    assertEquals(TASK_OUTCOME_REJECTED, results.getLast().getOutcome());
  }

  @Test
  void keepsOrClearsTheStateAndKnowsWhenToStop() {
    var old = ByteString.copyFromUtf8("old");
    var chain = new StepChain(task(1, "g", 2).setState(old).setTimerHorizonMs(10).build());
    assertTrue(chain.follow(timerAfter(10)) && chain.follow(timerAt(11)));
    assertTrue(chain.follow(Effects.newBuilder().addTimers(TimerChanges.cancel("a")).build()));
    assertEquals(old, chain.state());
    assertTrue(chain.follow(Effects.newBuilder().setClearsState(true).build()));
    assertEquals(ByteString.EMPTY, chain.state());
    assertFalse(chain.follow(timerAt(10)));
    assertFalse(chain.follow(timerAfter(9)));
    assertFalse(
        chain.follow(Effects.newBuilder().setState(ByteString.copyFrom(new byte[65_537])).build()));
  }

  @Test
  void stopsAfterAnOversizedReplyOrTimer() {
    var chain = new StepChain(task(1, "g", 2).build());
    var effects = Effects.newBuilder();
    effects.addRepliesBuilder().setValue(ByteString.copyFrom(new byte[65_536]));
    assertTrue(chain.follow(effects.build()));
    effects.addRepliesBuilder().setValue(ByteString.copyFrom(new byte[65_537]));
    assertFalse(chain.follow(effects.build()));
    effects.clear();
    effects.addTimersBuilder().getMessageBuilder().setValue(ByteString.copyFrom(new byte[2_048]));
    assertFalse(chain.follow(effects.build()));
  }

  @Test
  void sendsNoMoreResultsAtOnceThanNodesTake() {
    var requests = new ArrayList<WorkRequest>();
    var outbox = new Outbox(requests::add, 1, true);
    for (int i = 0; i < 1_025; i++) {
      outbox.add(TaskResult.getDefaultInstance());
    }
    outbox.flush();
    assertEquals(List.of(1_024, 1), requests.stream().map(WorkRequest::getResultsCount).toList());
  }

  private static Effects timerAfter(long afterMs) {
    return Effects.newBuilder().addTimers(TimerChange.newBuilder().setAfterMs(afterMs)).build();
  }

  private static Effects timerAt(long atMs) {
    return Effects.newBuilder().addTimers(TimerChange.newBuilder().setAtMs(atMs)).build();
  }
}
