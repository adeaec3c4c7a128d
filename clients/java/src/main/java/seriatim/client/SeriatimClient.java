package seriatim.client;

import static seriatim.client.SeriatimException.require;
import io.grpc.*;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.*;
import seriatim.proto.v1.*;

/** The connection to a cluster. Threads can share it. Calls throw {@link SeriatimException}. */
public final class SeriatimClient implements AutoCloseable {
  private final Connections connections;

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

  /** Begins a producer. Only the sends of one producer keep their order, so share it. */
  public Producer.Builder producer() { return new Producer.Builder(connections); }

  /** Begins a worker for a subscription. */
  public Worker.Builder worker(String topic, String name) { return new Worker.Builder(connections, topic, name); }

  /** Opens a channel for generated stubs, to an endpoint that answers. It never retries. */
  public Channel channel() {
    connections.call(broker -> broker.getCapabilities(GetCapabilitiesRequest.getDefaultInstance()));
    return connections.stub(connections.open(connections.sharedIndex), Connections.TIMEOUT_MS).getChannel();
  }

  /** Closes all connections at once. Close workers and producers first. */
  @Override public void close() { connections.close(); }

  static int millis(Duration time) {
    require(time.toDays() < 24 && time.toMillis() > 0, "INVALID_ARGUMENT", "%s is not 1 ms to 24 days", time);
    return (int) time.toMillis();
  }

  /** The settings of a client. */
  public static final class Builder {
    private final List<String> endpoints;
    private final TlsChannelCredentials.Builder tls = TlsChannelCredentials.newBuilder();
    private boolean encrypted, plaintextToken;
    private String token = "";

    private Builder(String[] endpoints) { this.endpoints = Arrays.stream(endpoints).map(String::strip).toList(); }

    /** Uses TLS, and trusts the certificate authorities of the JVM. */
    public Builder tls() { encrypted = true; return this; }

    /** Uses TLS, and trusts only the authorities in this PEM file. */
    public Builder tls(Path authority) throws IOException { tls.trustManager(authority.toFile()); return tls(); }

    /** Uses TLS with a client certificate. Both files are PEM, and the key is PKCS #8. */
    public Builder clientCertificate(Path certificate, Path key) throws IOException {
      tls.keyManager(certificate.toFile(), key.toFile());
      return tls();
    }

    /** Sends this token with each call; null means none. It needs TLS, except on loopback. */
    public Builder token(String value) { token = value == null ? "" : value.strip(); return this; }

    /** Lets the token travel to other hosts without TLS. */
    public Builder allowPlaintextToken() { plaintextToken = true; return this; }

    /** Creates the client. It connects at its first call. */
    public SeriatimClient build() {
      require(!endpoints.isEmpty(), "INVALID_ARGUMENT", "give at least one endpoint");
      for (String endpoint : endpoints) {
        require(endpoint.matches("([\\w.-]+|\\[[\\w:.]+]):\\d+"), "INVALID_ARGUMENT", "%s is no host:port", endpoint);
        boolean loopback = endpoint.matches("(?i)(localhost|127(\\.\\d{1,3}){3}|\\[::1]):\\d+");
        require(token.isEmpty() || encrypted || plaintextToken || loopback, "INVALID_ARGUMENT",
            "the token would reach %s in plain text: call tls() or allowPlaintextToken()", endpoint);
      }
      var credentials = encrypted ? tls.build() : InsecureChannelCredentials.create();
      return new SeriatimClient(new Connections(endpoints, credentials, token));
    }
  }
}
