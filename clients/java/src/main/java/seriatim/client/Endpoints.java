package seriatim.client;

import java.lang.System.Logger.Level;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import seriatim.client.internal.LogLines;

/**
 * Chooses the endpoint for each new connection of a client. It holds the client's one back-off:
 * while an endpoint is unreachable, all users of the client together try it ever less often.
 */
final class Endpoints {
  /** For this long after a failure, other endpoints come first. */
  private static final long AVOID_MS = 3_000;

  private static final class Health {
    /** Null while the endpoint counts as reachable. */
    volatile SeriatimException error;

    int attempts;
    long avoidUntilMs;
    long nextAttemptMs;
  }

  private final List<String> addresses;
  private final Map<String, Health> health = new HashMap<>();
  private final AtomicInteger nextStart;
  private final Log log = new Log();

  Endpoints(List<String> addresses, int firstIndex) {
    this.addresses = addresses;
    this.nextStart = new AtomicInteger(firstIndex);
    addresses.forEach(address -> health.put(address, new Health()));
  }

  String address(int index) {
    return addresses.get(Math.floorMod(index, addresses.size()));
  }

  /** Returns another index each time, so that the workers of a client spread over the nodes. */
  int nextStart() {
    return nextStart.getAndIncrement();
  }

  /** Returns the first index from the wanted one on that is worth an attempt now, or throws. */
  synchronized int choose(int wanted) {
    long now = Timing.nowMs();
    for (int step = 0; step < addresses.size(); step++) {
      Health one = health.get(address(wanted + step));
      if (one.error == null || now >= one.avoidUntilMs && claimAttempt(one, now)) {
        return wanted + step;
      }
    }
    for (int step = 0; step < addresses.size(); step++) {
      if (claimAttempt(health.get(address(wanted + step)), now)) {
        return wanted + step;
      }
    }
    throw health.get(address(wanted)).error.withUnknown(false);
  }

  void failed(String address, SeriatimException error) {
    Health one = health.get(address);
    boolean wasReachable;
    synchronized (this) {
      wasReachable = one.error == null;
      one.error = error;
      one.avoidUntilMs = Timing.nowMs() + AVOID_MS;
    }
    if (wasReachable) {
      log.warn(() -> address + " is unreachable: " + error.detail);
    }
  }

  void answered(String address) {
    Health one = health.get(address);
    if (one.error == null) {
      return;
    }
    synchronized (this) {
      one.error = null;
      one.attempts = 0;
    }
    LogLines.write(Level.INFO, address + " answers again");
  }

  private static boolean claimAttempt(Health one, long now) {
    if (now < one.nextAttemptMs) {
      return false;
    }
    one.nextAttemptMs = now + Timing.pauseMs(one.attempts++, one.error);
    return true;
  }
}
