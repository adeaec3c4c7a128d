package seriatim.client;

import io.grpc.*;
import io.grpc.stub.MetadataUtils;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import seriatim.proto.v1.*;

/** Connects to one endpoint at a time, pins the cluster, and fails over to the next endpoint. */
final class Connections {
  static final System.Logger LOG = System.getLogger("seriatim.client");
  static final long TIMEOUT_MS = 30_000;
  private static final int RESPONSE_BYTES_MAX = 256 << 20;
  private static final long ATTEMPT_STEP_MS = 3_000;
  private static final long PAUSE_MS_MAX = 1_000;
  /** A probe outlives its check: with TLS, a node distrusts an address that hangs up early. */
  private static final long PROBE_LIFE_MS = 20_000;

  /** The producers that still need these connections. */
  final Set<SendQueues> producers = ConcurrentHashMap.newKeySet();
  final SilenceCheck silence;
  private final List<String> endpoints;
  private final ChannelCredentials credentials;
  private final String token;
  /** Each channel, with its endpoint. */
  private final Map<ManagedChannel, String> channels = new HashMap<>();
  private final AtomicReference<String> clusterId = new AtomicReference<>("");
  private ManagedChannel shared;
  private int sharedIndex = -1;
  private boolean closed;

  Connections(List<String> endpoints, ChannelCredentials credentials, String token) {
    this.endpoints = endpoints;
    this.credentials = credentials;
    this.token = token;
    silence = new SilenceCheck(endpoints, this::probe);
  }

  /** Makes a new connection, which a balancer might lead to another node than the last one. */
  synchronized ManagedChannel open(int index) {
    SeriatimException.require(!closed, "CLOSED", "the client is closed");
    return dial(endpoints.get(Math.floorMod(index, endpoints.size())));
  }

  /** Gives any endpoint for a channel that has ended, because its calls fail at once. */
  synchronized String endpointOf(ManagedChannel channel) { return channels.getOrDefault(channel, endpoints.get(0)); }

  private ManagedChannel dial(String endpoint) {
    channels.keySet().removeIf(ManagedChannel::isTerminated);
    String target = "dns:///" + endpoint.replace("[", "%5B").replace("]", "%5D");
    ManagedChannel channel = Grpc.newChannelBuilder(target, credentials).intercept(silence.listenerOf(endpoint))
        .disableRetry().maxInboundMessageSize(RESPONSE_BYTES_MAX).build();
    channels.put(channel, endpoint);
    return channel;
  }

  /** Makes the cheapest call on a new connection, which closes at the end of that call. */
  private synchronized Future<?> probe(String endpoint) {
    if (closed) return CompletableFuture.completedFuture(null);
    ManagedChannel channel = dial(endpoint);
    var headers = tokenHeaders();
    if (!clusterId.get().isEmpty()) headers.put(key("seriatim-cluster"), clusterId.get());
    var call = BrokerGrpc.newFutureStub(channel).withDeadlineAfter(PROBE_LIFE_MS, TimeUnit.MILLISECONDS)
        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
        .getCapabilities(GetCapabilitiesRequest.getDefaultInstance());
    call.addListener(channel::shutdownNow, Runnable::run);
    return call;
  }

  private Metadata tokenHeaders() {
    var headers = new Metadata();
    if (!token.isEmpty()) headers.put(key("authorization"), "Bearer " + token);
    return headers;
  }

  synchronized ManagedChannel shared() {
    if (shared == null || shared.isShutdown()) shared = open(++sharedIndex);
    return shared;
  }

  synchronized void close() {
    closed = true;
    channels.keySet().forEach(ManagedChannel::shutdownNow);
  }

  /** Gives a stub that sends the token and the cluster's id. The first use asks for that id. */
  BrokerGrpc.BrokerBlockingStub stub(Channel channel, long timeoutMs) {
    var headers = tokenHeaders();
    var stub = BrokerGrpc.newBlockingStub(channel).withDeadlineAfter(timeoutMs, TimeUnit.MILLISECONDS)
        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
    var request = DescribeClusterRequest.newBuilder().setNodesOnly(true).build();
    if (clusterId.get().isEmpty()) clusterId.compareAndSet("", stub.describeCluster(request).getClusterId());
    SeriatimException.require(!clusterId.get().isEmpty(), "NOT_READY", "the node does not know its cluster yet");
    headers.put(key("seriatim-cluster"), clusterId.get());
    return stub;
  }

  /** Makes one attempt. Each earlier attempt that ran out of time makes its deadline longer. */
  <T> T attempt(ManagedChannel used, int timeouts, long limitMs, Function<BrokerGrpc.BrokerBlockingStub, T> call) {
    try {
      long timeoutMs = Math.min(limitMs, ATTEMPT_STEP_MS * (timeouts + 1));
      return silence.watch(endpointOf(used), () -> call.apply(stub(used, timeoutMs)));
    } catch (RuntimeException thrown) {
      var error = SeriatimException.from(thrown);
      if (error.isRetryable() && error.retryAfterMs == 0) used.shutdown(); // Its calls can finish.
      throw error;
    }
  }

  /** Retries an idempotent call until the timeout. */
  <T> T call(Function<BrokerGrpc.BrokerBlockingStub, T> call) {
    long endMs = nowMs() + TIMEOUT_MS;
    boolean unknown = false;
    for (int failures = 0, timeouts = 0; !Thread.currentThread().isInterrupted(); failures++) {
      try {
        return attempt(shared(), timeouts, endMs - nowMs(), call);
      } catch (SeriatimException error) {
        unknown |= error.unknown;
        if (error.code.equals("DEADLINE")) timeouts++;
        long pauseMs = pauseMs(failures, error);
        if (!error.isRetryable() || nowMs() + pauseMs >= endMs) throw error.withUnknown(unknown);
        LockSupport.parkNanos(pauseMs * 1_000_000);
      }
    }
    throw new SeriatimException("CANCELLED", "the thread was interrupted", unknown, null);
  }

  static long pauseMs(int failures, SeriatimException error) {
    long bound = Math.min(PAUSE_MS_MAX, 50L << Math.min(failures, 10));
    return error.retryAfterMs + ThreadLocalRandom.current().nextLong(bound / 2, bound);
  }

  static long nowMs() { return System.nanoTime() / 1_000_000; }

  static Metadata.Key<String> key(String name) { return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER); }
}
