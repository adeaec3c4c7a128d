package seriatim.client;

import static seriatim.client.SeriatimException.require;
import io.grpc.*;
import java.net.URI;
import java.time.Duration;
import java.util.*;
import seriatim.proto.v1.*;

/** The connection to a cluster. Threads can share it. Calls throw {@link SeriatimException}. */
public final class SeriatimClient implements AutoCloseable {
  final Connections connections;

  private SeriatimClient(Connections connections) { this.connections = connections; }

  /** Begins a client for these {@code host:port} addresses. One is enough, and no other is used. */
  public static Builder builder(String... endpoints) { return new Builder(endpoints); }

  /** Creates a topic, unless it exists. */
  public TopicInfo createTopic(CreateTopicRequest.Builder request) {
    return connections.call(broker -> broker.createTopic(request.build())).getTopic();
  }

  /** Creates a subscription, unless it exists. By default, it starts at the earliest message. */
  public SubscriptionInfo createSubscription(CreateSubscriptionRequest.Builder request) {
    return connections.call(broker -> SubscriptionsGrpc.newBlockingStub(broker.getChannel())
        .withDeadline(broker.getCallOptions().getDeadline()).createSubscription(request.build())).getSubscription();
  }

  /** Starts a producer. Only the sends of one producer keep their order, so share it. */
  public Producer producer() { return producer(Duration.ofMillis(Connections.TIMEOUT_MS), 64 << 20); }

  /** Starts a producer with its own limits for a send's time and the pending sends' memory. */
  public Producer producer(Duration sendTimeout, long bufferBytesMax) {
    var limits = connections.call(broker -> broker.getCapabilities(GetCapabilitiesRequest.getDefaultInstance()));
    return new Producer(connections, limits, millis(sendTimeout), bufferBytesMax);
  }

  /** Begins a worker for a subscription. */
  public Worker.Builder worker(String topic, String name) { return new Worker.Builder(connections, topic, name); }

  /** Waits for the pending sends, and closes all producers and connections. Close workers first. */
  @Override public void close() {
    connections.producers.stream().map(SendQueues::close).toList().forEach(drained -> drained.join());
    connections.close();
  }

  static int millis(Duration time) {
    require(time.toDays() < 24 && time.toMillis() > 0, "INVALID_ARGUMENT", "%s is not 1 ms to 24 days", time);
    return (int) time.toMillis();
  }

  /** The settings of a client. */
  public static final class Builder {
    private final List<String> endpoints;
    private ChannelCredentials credentials = InsecureChannelCredentials.create();
    private boolean plaintextToken;
    private String token = "";

    private Builder(String[] endpoints) { this.endpoints = Arrays.stream(endpoints).map(String::strip).toList(); }

    /** Uses TLS with these {@link TlsChannelCredentials}. */
    public Builder tls(ChannelCredentials value) { credentials = value; return this; }

    /** Sends this token with each call; null means none. It needs TLS, except on loopback. */
    public Builder token(String value) { token = value == null ? "" : value.strip(); return this; }

    /** Lets the token travel to other hosts without TLS. */
    public Builder allowPlaintextToken() { plaintextToken = true; return this; }

    /** Creates the client. It connects at its first call. */
    public SeriatimClient build() {
      require(!endpoints.isEmpty(), "INVALID_ARGUMENT", "give at least one endpoint");
      for (String endpoint : endpoints) {
        require(endpoint.matches("([\\w.-]+|\\[[\\w:.]+]):\\d+"), "INVALID_ARGUMENT", "%s is no host:port", endpoint);
        require(URI.create("//" + endpoint).getHost() != null, "INVALID_ARGUMENT",
            "gRPC refuses the host of %s: use a DNS name without underscores, or an IP address", endpoint);
        boolean loopback = endpoint.matches("(?i)(localhost|127(\\.\\d{1,3}){3}|\\[::1]):\\d+");
        require(token.isEmpty() || credentials instanceof TlsChannelCredentials || plaintextToken || loopback,
            "INVALID_ARGUMENT", "the token would reach %s in plain text: call tls or allowPlaintextToken", endpoint);
      }
      return new SeriatimClient(new Connections(endpoints, credentials, token));
    }
  }
}
