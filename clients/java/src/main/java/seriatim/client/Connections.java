package seriatim.client;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Supplier;
import seriatim.proto.v1.BrokerGrpc;
import seriatim.proto.v1.DescribeClusterRequest;
import seriatim.proto.v1.GetCapabilitiesRequest;

/** Connects to one endpoint at a time, pins the cluster, and fails over to the next endpoint. */
final class Connections {
  private static final int RESPONSE_BYTES_MAX = 256 << 20;
  private static final long ATTEMPT_STEP_MS = 3_000;
  static final long ATTEMPT_MS_MAX = 30_000;

  /** A cluster at a lower level would ignore some fields of this client's requests. */
  static final int FEATURE_LEVEL_MIN = 10;

  /** A probe outlives its check: with TLS, a node distrusts an address that hangs up early. */
  private static final long PROBE_LIFE_MS = 20_000;

  final Endpoints endpoints;
  final SilenceCheck silence;
  private final Credentials credentials;
  private final Set<ManagedChannel> channels = new HashSet<>();
  private final AtomicReference<String> clusterId = new AtomicReference<>("");
  private final AttemptNumbers numbers = new AttemptNumbers();
  private final int firstIndex;
  private Link shared;
  private boolean closed;

  Connections(List<String> addresses, int firstIndex, Credentials credentials) {
    this.endpoints = new Endpoints(addresses, firstIndex);
    this.silence = new SilenceCheck(addresses, this::probe);
    this.credentials = credentials;
    this.firstIndex = firstIndex;
  }

  /** Makes a new connection, which a balancer might lead to another node than the last one. */
  synchronized Link open(int wantedIndex) {
    Checks.require(!closed, ErrorCode.CLOSED, "the client is closed");
    int index = endpoints.choose(wantedIndex);
    return dial(endpoints.address(index), index);
  }

  /** Returns the connection for short calls. */
  synchronized Link shared() {
    if (shared == null) {
      shared = open(firstIndex);
    } else if (shared.channel.isShutdown()) {
      shared = open(shared.index + 1);
    }
    return shared;
  }

  synchronized void close() {
    closed = true;
    channels.forEach(ManagedChannel::shutdownNow);
  }

  /** Makes a call on the shared connection, and retries it until the timeout. */
  <T> T call(boolean repeatable, long timeoutMs, Function<Channel, T> call) {
    long endMs = Timing.nowMs() + timeoutMs;
    boolean unknown = false;
    int timeouts = 0;
    for (int failures = 0; !Thread.currentThread().isInterrupted(); failures++) {
      long leftMs = endMs - Timing.nowMs();
      try {
        // A call that can't be repeated must not give up on a slow answer.
        return attemptShared(
            shared(), repeatable ? Math.min(leftMs, attemptMs(timeouts)) : leftMs, call);
      } catch (SeriatimException error) {
        unknown |= error.unknown;
        if (error.is(ErrorCode.DEADLINE)) {
          timeouts++;
        }
        long pauseMs = Timing.pauseMs(failures, error);
        boolean mayRetry = error.isRetryable() && (repeatable || !unknown);
        if (!mayRetry || Timing.nowMs() + pauseMs >= endMs) {
          throw error.withUnknown(unknown);
        }
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(pauseMs));
      }
    }
    throw WireErrors.interrupted(unknown);
  }

  /** Each earlier attempt that ran out of time makes the next one longer. */
  static long attemptMs(int timeouts) {
    return Math.min(ATTEMPT_MS_MAX, ATTEMPT_STEP_MS * (timeouts + 1));
  }

  /** Makes one attempt. After a failure, later calls may get another connection. */
  <T> T attemptShared(Link link, long timeoutMs, Function<Channel, T> call) {
    try {
      return attempt(link, timeoutMs, call);
    } catch (SeriatimException error) {
      leaveAfter(link, error);
      throw error;
    }
  }

  /** The calls that still use the connection can finish. */
  void leaveAfter(Link link, SeriatimException error) {
    if (link.shouldLeaveAfter(error)) {
      link.channel.shutdown();
    }
  }

  /** Makes one attempt, which ends early if the node is silent. */
  <T> T attempt(Link link, long timeoutMs, Function<Channel, T> call) {
    var attempt = new Attempt(timeoutMs, numbers);
    return watch(
        link,
        attempt,
        () -> call.apply(ClientInterceptors.intercept(authorize(link, timeoutMs), attempt)));
  }

  /** Returns a channel without a deadline, for one stream. */
  Channel forStream(Link link, long timeoutMs) {
    return watch(link, new Attempt(timeoutMs, numbers), () -> authorize(link, timeoutMs));
  }

  /** Notes why a call or a stream has failed. Call it before you close the connection. */
  void failed(Link link, SeriatimException error) {
    if (!error.fromNode && error.is(ErrorCode.PEER_UNREACHABLE) && !link.channel.isShutdown()) {
      endpoints.failed(link.endpoint, error);
    }
  }

  private <T> T watch(Link link, Attempt attempt, Supplier<T> calls) {
    // The caller may serve a gRPC call of its own, whose end must not look like a lost node.
    Context outer = Context.ROOT.attach();
    try {
      return silence.watch(link.endpoint, calls);
    } catch (RuntimeException thrown) {
      if (Thread.currentThread().isInterrupted()) {
        throw WireErrors.interrupted(true);
      }
      var error = SeriatimException.from(thrown);
      failed(link, error);
      throw attempt.mayBeSent() ? error : error.withUnknown(false);
    } finally {
      Context.ROOT.detach(outer);
    }
  }

  /**
   * Returns a channel that sends the token and the cluster's id. The first use asks for that id,
   * and checks the feature level. A level never falls, so one check is enough.
   */
  private Channel authorize(Link link, long timeoutMs) {
    if (clusterId.get().isEmpty()) {
      var broker =
          BrokerGrpc.newBlockingStub(withHeaders(link))
              .withDeadlineAfter(Math.min(timeoutMs, ATTEMPT_MS_MAX), TimeUnit.MILLISECONDS);
      var capabilities = broker.getCapabilities(GetCapabilitiesRequest.getDefaultInstance());
      checkFeatureLevel(capabilities.getFeatureLevel());
      var request = DescribeClusterRequest.newBuilder().setNodesOnly(true).build();
      String id = broker.describeCluster(request).getClusterId();
      Checks.require(!id.isEmpty(), ErrorCode.NOT_READY, "the node does not know its cluster yet");
      clusterId.compareAndSet("", id);
    }
    return withHeaders(link);
  }

  private static void checkFeatureLevel(int level) {
    Checks.require(level > 0, ErrorCode.NOT_READY, "the node does not know its feature level yet");
    Checks.require(
        level >= FEATURE_LEVEL_MIN,
        ErrorCode.UNSUPPORTED,
        "the cluster has feature level %s, and this client needs %s; upgrade the nodes first",
        level,
        FEATURE_LEVEL_MIN);
  }

  private Channel withHeaders(Link link) {
    Metadata headers = credentials.newHeaders();
    if (!clusterId.get().isEmpty()) {
      headers.put(Headers.CLUSTER, clusterId.get());
    }
    return ClientInterceptors.intercept(
        link.channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private synchronized Link dial(String endpoint, int index) {
    Checks.require(!closed, ErrorCode.CLOSED, "the client is closed");
    channels.removeIf(ManagedChannel::isTerminated);
    var heardMs = new AtomicLong(Timing.nowMs());
    Runnable onAnswer =
        () -> {
          heardMs.set(Timing.nowMs());
          silence.heard(endpoint);
          endpoints.answered(endpoint);
        };
    try {
      ManagedChannel channel =
          credentials
              .newChannel(endpoint)
              .intercept(new AnswerListener(onAnswer))
              .disableRetry()
              .maxInboundMessageSize(RESPONSE_BYTES_MAX)
              .build();
      channels.add(channel);
      return new Link(channel, endpoint, index, heardMs);
    } catch (RuntimeException thrown) {
      var error = WireErrors.ofCall(thrown).withUnknown(false);
      endpoints.failed(endpoint, error);
      throw error;
    }
  }

  /** Makes the cheapest call on a new connection, which closes at the end of that call. */
  private Future<?> probe(String endpoint) {
    return CompletableFuture.runAsync(
        () -> {
          Link link = dial(endpoint, 0);
          try {
            BrokerGrpc.newBlockingStub(withHeaders(link))
                .withDeadlineAfter(PROBE_LIFE_MS, TimeUnit.MILLISECONDS)
                .getCapabilities(GetCapabilitiesRequest.getDefaultInstance());
          } finally {
            link.channel.shutdownNow();
          }
        },
        Threads.POOL);
  }
}
