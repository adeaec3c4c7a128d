package seriatim.client;

import io.grpc.ManagedChannel;
import java.util.concurrent.atomic.AtomicLong;

/** One connection to an endpoint. */
final class Link {
  /** A client stays this long at a node that refuses, so that refusals cause few connections. */
  private static final long STAY_MS_MIN = 250;

  final ManagedChannel channel;
  final String endpoint;

  /** The place of the endpoint in the client's list. */
  final int index;

  private final long openedMs = Timing.nowMs();
  private final AtomicLong heardMs;

  Link(ManagedChannel channel, String endpoint, int index, AtomicLong heardMs) {
    this.channel = channel;
    this.endpoint = endpoint;
    this.index = index;
    this.heardMs = heardMs;
  }

  /** Returns the time of the last answer, or of the connection's beginning. */
  long heardMs() {
    return heardMs.get();
  }

  /** Tells whether further calls should go to another node after this error. */
  boolean shouldLeaveAfter(SeriatimException error) {
    boolean hasStayed = Timing.nowMs() - openedMs >= STAY_MS_MIN;
    return error.isConnectionFailure()
        || error.isRetryable() && error.retryAfterMs == 0 && hasStayed;
  }
}
