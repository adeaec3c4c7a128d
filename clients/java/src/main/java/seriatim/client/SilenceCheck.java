package seriatim.client;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static seriatim.client.Connections.nowMs;
import com.google.common.util.concurrent.ThreadFactoryBuilder;
import io.grpc.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.function.*;

/**
 * Tells a silent node from a slow answer. It opens a connection to the node and one to the next
 * endpoint, and compares their handshakes. It makes no call, so no limit of an identity applies.
 */
final class SilenceCheck {
  /** An answer is late after these times. A node sends a heartbeat every second. */
  static final long CALL_LATE_MS = 400, HEARTBEAT_LATE_MS = 1_100;
  /** A check counts looks and not time, so a pause of this process counts only once. */
  static final long LOOK_MS = 100;
  /** A node may pause for this long. */
  private static final int PAUSE_LOOKS = 10;
  private static final int LOOKS_MAX = 30;
  /** After a slow check, the endpoint's next one waits longer. That spares a slow link. */
  private static final long CHECK_INTERVAL_FACTOR = 10, CHECK_INTERVAL_MS_MAX = 3_000;
  private static final long VERDICT_LIFE_MS = 2_000;
  /** No check follows a verdict for this long. So a wrong one can't stop a transfer repeatedly. */
  private static final long VERDICT_INTERVAL_MS = 30_000;

  private final List<String> endpoints;
  private final Function<String, ManagedChannel> dial;
  private final ThreadFactory threads = new ThreadFactoryBuilder().setNameFormat("seriatim").setDaemon(true).build();
  private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1, threads);
  private final Map<String, Long> nextCheckMs = new HashMap<>(), silentUntilMs = new HashMap<>();
  private long restUntilMs = Long.MIN_VALUE;

  SilenceCheck(List<String> endpoints, Function<String, ManagedChannel> dial) {
    this.endpoints = endpoints.stream().distinct().toList();
    this.dial = dial;
    // The thread ends when no call waits, so the timer needs no shutdown.
    timer.setRemoveOnCancelPolicy(true);
    timer.setKeepAliveTime(1_000, MILLISECONDS);
    timer.allowCoreThreadTimeOut(true);
  }

  /** Runs blocking calls, and cancels them if they are late and the node is silent. */
  <T> T watch(String endpoint, Supplier<T> calls) {
    if (endpoints.size() < 2) return calls.get();
    try (var context = Context.current().withCancellation()) {
      var looks = timer.scheduleWithFixedDelay(() -> {
        if (isSilent(endpoint)) context.cancel(new IllegalStateException(endpoint + " is silent"));
      }, CALL_LATE_MS, LOOK_MS, MILLISECONDS);
      Context outer = context.attach();
      try {
        return calls.get();
      } finally {
        context.detach(outer);
        looks.cancel(false);
      }
    }
  }

  /** Gives the current verdict, and starts a check if one is due. Ask only if an answer is late. */
  synchronized boolean isSilent(String endpoint) {
    long now = nowMs();
    if (endpoints.size() > 1 && now >= restUntilMs && now >= nextCheckMs.getOrDefault(endpoint, now)) {
      nextCheckMs.put(endpoint, Long.MAX_VALUE);
      String other = endpoints.get((endpoints.indexOf(endpoint) + 1) % endpoints.size());
      threads.newThread(() -> conclude(endpoint, now, compare(endpoint, other))).start();
    }
    return now < silentUntilMs.getOrDefault(endpoint, now);
  }

  private synchronized void conclude(String endpoint, long beganMs, boolean silent) {
    nextCheckMs.put(endpoint, nowMs() + Math.min(CHECK_INTERVAL_FACTOR * (nowMs() - beganMs), CHECK_INTERVAL_MS_MAX));
    if (!silent) return;
    silentUntilMs.put(endpoint, nowMs() + VERDICT_LIFE_MS);
    restUntilMs = nowMs() + VERDICT_INTERVAL_MS;
  }

  /**
   * Gives true if the suspect has not answered in twice the other's time, plus a pause. A refused
   * connection is an answer: a node that stops in order still finishes its calls.
   */
  boolean compare(String suspect, String other) {
    ManagedChannel toSuspect = dial.apply(suspect), toOther = dial.apply(other);
    try {
      toSuspect.getState(true);
      toOther.getState(true);
      for (int looks = 1, otherLooks = 0; looks <= LOOKS_MAX; looks++) {
        Thread.sleep(LOOK_MS);
        if (toSuspect.getState(false) != ConnectivityState.CONNECTING) return false;
        if (otherLooks == 0 && toOther.getState(false) == ConnectivityState.READY) otherLooks = looks;
        if (otherLooks > 0 && looks >= 2 * otherLooks + PAUSE_LOOKS) return true;
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } finally {
      toSuspect.shutdownNow();
      toOther.shutdownNow();
    }
    return false;
  }
}
