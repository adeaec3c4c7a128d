package seriatim.client;

import io.grpc.Context;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Tells a silent node from a slow answer. It sends a probe to the node and one to the next
 * endpoint, and compares when they answer. Any other answer counts like that to a probe.
 */
final class SilenceCheck {
  /** The answer to a call is late after this time. */
  static final long CALL_LATE_MS = 400;

  /** A node sends a heartbeat every second. */
  static final long HEARTBEAT_LATE_MS = 1_100;

  /** A check counts looks and not time, so a pause of this process counts only once. */
  static final long LOOK_MS = 100;

  /** A node may pause for this long. */
  private static final int PAUSE_LOOKS = 10;

  private static final int LOOKS_MAX = 30;

  /** After a slow check, the endpoint's next one waits longer. That spares a slow link. */
  private static final long CHECK_INTERVAL_FACTOR = 10;

  private static final long CHECK_INTERVAL_MS_MAX = 3_000;
  private static final long VERDICT_LIFE_MS = 2_000;

  /**
   * After SERIES_MAX verdicts, each within this time of the last, checks stop for this time. So
   * wrong verdicts can't stop a transfer again and again.
   */
  private static final long VERDICT_INTERVAL_MS = 30_000;

  private static final int SERIES_MAX = 3;

  private final List<String> endpoints;

  /** Makes one call on a new connection. The result completes at the end of that call. */
  private final Function<String, Future<?>> probe;

  private final Map<String, Long> nextCheckMs = new HashMap<>();
  private final Map<String, Long> silentUntilMs = new HashMap<>();
  private final Map<String, Long> answers = new HashMap<>();
  private int series;
  private long seriesUntilMs;
  private long restUntilMs;

  SilenceCheck(List<String> endpoints, Function<String, Future<?>> probe) {
    this.endpoints = endpoints.stream().distinct().toList();
    this.probe = probe;
  }

  /** Runs blocking calls, and cancels them if they are late and the node is silent. */
  <T> T watch(String endpoint, Supplier<T> calls) {
    if (endpoints.size() < 2) {
      return calls.get();
    }
    try (var context = Context.current().withCancellation()) {
      Future<?> looks =
          Threads.repeat(
              CALL_LATE_MS,
              LOOK_MS,
              () -> {
                if (isSilent(endpoint)) {
                  context.cancel(new IllegalStateException(endpoint + " is silent"));
                }
              });
      Context outer = context.attach();
      try {
        return calls.get();
      } finally {
        context.detach(outer);
        looks.cancel(false);
      }
    }
  }

  /** Notes an answer on any call or stream. It ends a verdict. */
  synchronized void heard(String endpoint) {
    answers.merge(endpoint, 1L, Long::sum);
    silentUntilMs.remove(endpoint);
  }

  /** Returns the last verdict, and begins a check if one is due. Ask only if an answer is late. */
  synchronized boolean isSilent(String endpoint) {
    long now = Timing.nowMs();
    if (endpoints.size() > 1
        && now >= restUntilMs
        && now >= nextCheckMs.getOrDefault(endpoint, now)) {
      nextCheckMs.put(endpoint, Long.MAX_VALUE);
      String other = endpoints.get((endpoints.indexOf(endpoint) + 1) % endpoints.size());
      long answersBefore = answersOf(endpoint);
      Threads.POOL.execute(() -> conclude(endpoint, now, answersBefore, compare(endpoint, other)));
    }
    return now < silentUntilMs.getOrDefault(endpoint, now);
  }

  /**
   * Returns true if the suspect has not answered in twice the other's time, plus a pause. A refused
   * connection is an answer: a node that stops in order still finishes its calls.
   */
  boolean compare(String suspect, String other) {
    long suspectAnswers = answersOf(suspect);
    long otherAnswers = answersOf(other);
    Future<?> toSuspect = probe.apply(suspect);
    probe.apply(other);
    int otherLooks = 0;
    try {
      for (int looks = 1; looks <= LOOKS_MAX; looks++) {
        Thread.sleep(LOOK_MS);
        if (toSuspect.isDone() || answersOf(suspect) != suspectAnswers) {
          return false;
        }
        if (otherLooks == 0 && answersOf(other) != otherAnswers) {
          otherLooks = looks;
        }
        if (otherLooks > 0 && looks >= 2 * otherLooks + PAUSE_LOOKS) {
          return true;
        }
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
    return false;
  }

  private synchronized long answersOf(String endpoint) {
    return answers.getOrDefault(endpoint, 0L);
  }

  private synchronized void conclude(
      String endpoint, long beganMs, long answersBefore, boolean silent) {
    long now = Timing.nowMs();
    nextCheckMs.put(
        endpoint, now + Math.min(CHECK_INTERVAL_FACTOR * (now - beganMs), CHECK_INTERVAL_MS_MAX));
    if (!silent || answersOf(endpoint) != answersBefore) {
      return;
    }
    silentUntilMs.put(endpoint, now + VERDICT_LIFE_MS);
    series = now < seriesUntilMs ? series + 1 : 1;
    seriesUntilMs = now + VERDICT_INTERVAL_MS;
    if (series >= SERIES_MAX) {
      restUntilMs = seriesUntilMs;
    }
  }
}
