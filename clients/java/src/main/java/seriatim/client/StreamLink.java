package seriatim.client;

import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import seriatim.proto.v1.BrokerGrpc;
import seriatim.proto.v1.GetCapabilitiesRequest;

/**
 * A connection for streams that have no heartbeats. While it is quiet, it asks the node for a sign
 * of life. Without one it closes, and so ends its streams.
 */
final class StreamLink {
  /** Many proxies allow 100 streams on a connection. */
  private static final int STREAMS_MAX = 80;

  private static final long QUIET_MS_MAX = 500;
  private static final long IDLE_MS_MAX = 10_000;

  final Link link;
  private final Connections connections;

  /**
   * All stream links of a client share this count. On a slow link, a ping waits behind the data.
   */
  private final AtomicInteger missedPings;

  private final Future<?> looks;
  private int streams;
  private long usedMs = Timing.nowMs();
  private boolean retired;
  private boolean pinging;

  StreamLink(Connections connections, Link link, AtomicInteger missedPings) {
    this.connections = connections;
    this.link = link;
    this.missedPings = missedPings;
    looks = Threads.repeat(SilenceCheck.LOOK_MS, SilenceCheck.LOOK_MS, this::look);
  }

  /** Returns false if the connection takes no further stream. */
  synchronized boolean acquire() {
    if (isRetired() || streams == STREAMS_MAX) {
      return false;
    }
    streams++;
    return true;
  }

  synchronized void release() {
    streams--;
    usedMs = Timing.nowMs();
  }

  synchronized boolean isRetired() {
    return retired || link.channel.isShutdown();
  }

  /** Leads new streams to another node if the error suggests that. Open streams go on. */
  synchronized void leaveAfter(SeriatimException error) {
    retired |= link.shouldLeaveAfter(error);
  }

  private synchronized void look() {
    long now = Timing.nowMs();
    if (link.channel.isShutdown() || streams == 0 && (retired || now - usedMs > IDLE_MS_MAX)) {
      link.channel.shutdownNow();
      looks.cancel(false);
    } else if (streams > 0 && !pinging && now - link.heardMs() > QUIET_MS_MAX) {
      pinging = true;
      Threads.POOL.execute(this::ping);
    }
  }

  private void ping() {
    long heardMs = link.heardMs();
    var request = GetCapabilitiesRequest.getDefaultInstance();
    try {
      connections.attempt(
          link,
          Connections.attemptMs(missedPings.get()),
          channel -> BrokerGrpc.newBlockingStub(channel).getCapabilities(request));
      missedPings.set(0);
    } catch (SeriatimException error) {
      if (error.isConnectionFailure() && link.heardMs() == heardMs) {
        if (error.is(ErrorCode.DEADLINE)) {
          missedPings.incrementAndGet();
        }
        link.channel.shutdownNow();
      }
    } finally {
      synchronized (this) {
        pinging = false;
      }
    }
  }
}
