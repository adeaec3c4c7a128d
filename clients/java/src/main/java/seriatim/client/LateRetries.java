package seriatim.client;

import java.util.List;
import java.util.Optional;
import seriatim.proto.v1.BrokerGrpc;
import seriatim.proto.v1.ListTopicsRequest;
import seriatim.proto.v1.TimerChange;
import seriatim.proto.v1.TopicInfo;

/**
 * The rule for a late retry in clusters below feature level 9. From that level on, the node applies
 * it. A group that has ended would store the retry of its first run again. So after half of the
 * group's shortest life, a retry only asks for the receipt.
 */
final class LateRetries {
  /** No group has this sequence. So a run that expects it stores nothing. */
  static final long PROBE_SEQUENCE = Checks.NUMBER_MAX;

  private static final long GROUP_IDLE_MS_MIN = 600_000;

  private LateRetries() {}

  /** Decides for each run whether this attempt is late. */
  static void mark(BrokerGrpc.BrokerBlockingStub broker, List<Run> runs) {
    List<Run> risky = runs.stream().filter(run -> run.unknown && run.sequence == 1).toList();
    if (risky.isEmpty()) {
      return;
    }
    String name = runs.get(0).group.key.topic();
    Optional<TopicInfo> topic =
        broker.listTopics(ListTopicsRequest.getDefaultInstance()).getTopicsList().stream()
            .filter(each -> each.getName().equals(name))
            .findAny();
    for (Run run : risky) {
      run.late =
          topic.isEmpty() || Timing.nowMs() - run.formedMs >= shortestLifeMs(topic.get(), run) / 2;
    }
  }

  /** The conflict of a late attempt means that the group has no receipt. */
  static SeriatimException explain(Run run, SeriatimException answer) {
    if (!run.late || !answer.is(ErrorCode.SEQUENCE_CONFLICT)) {
      return answer;
    }
    return new SeriatimException(ErrorCode.WRITER_UNKNOWN, "it is too late to retry", true, null);
  }

  private static long shortestLifeMs(TopicInfo topic, Run run) {
    long idleMs = Math.min(topic.getGroupTtlMs(), GROUP_IDLE_MS_MIN);
    boolean storesNothing = run.first().timers.stream().anyMatch(TimerChange::getTimersOnly);
    if (storesNothing || topic.getRetentionBytes() > 0) {
      return idleMs;
    }
    return topic.getRetentionMs() == 0 ? Long.MAX_VALUE : Math.max(idleMs, topic.getRetentionMs());
  }
}
