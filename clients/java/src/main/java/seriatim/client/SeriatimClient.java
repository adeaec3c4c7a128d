package seriatim.client;

import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.TlsChannelCredentials;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;
import seriatim.client.admin.Admin;

/**
 * The connection to a cluster. Create one for your application, and share it between threads.
 *
 * <pre>{@code
 * try (var client = SeriatimClient.builder("127.0.0.1:7101").build()) {
 *   client.admin().createTopic("orders");
 *   Producer producer = client.producer();
 *   producer.send(SendRequest.of("orders", "order-17", Message.of("paid"))).join();
 * }
 * }</pre>
 *
 * <p>Methods throw {@link SeriatimException}. An interrupt ends a blocking call other than a close
 * with {@link ErrorCode#CANCELLED}, and leaves the thread's flag set.
 *
 * <p>The client logs to the {@link System.Logger} named {@code seriatim.client}.
 */
public final class SeriatimClient implements AutoCloseable {
  final Connections connections;
  final StreamLinks streamLinks;
  final ReplyWaits replyWaits;
  final ClientTransport transport;
  final Telemetry telemetry;
  final long requestTimeoutMs;

  /** The producers that still need the connections. */
  final Set<SendQueues> producers = ConcurrentHashMap.newKeySet();

  /** The workers that have not ended. */
  final Set<WorkerLoop> workers = ConcurrentHashMap.newKeySet();

  private final Admin admin;

  /** The lock of {@link #producers} guards it. */
  private boolean closed;

  private SeriatimClient(Builder settings) {
    var credentials = new Credentials(settings.transport, settings.tokens);
    connections = new Connections(settings.endpoints, settings.firstIndex, credentials);
    streamLinks = new StreamLinks(connections, settings.firstIndex);
    replyWaits = new ReplyWaits(streamLinks);
    telemetry = settings.telemetry;
    requestTimeoutMs = settings.requestTimeoutMs;
    transport = new ClientTransport(streamLinks, requestTimeoutMs);
    admin = new Admin(transport);
  }

  /** Begins a client for these {@code host:port} addresses. One is enough, and no other is used. */
  public static Builder builder(String... endpoints) {
    return new Builder(endpoints);
  }

  /** Returns the calls for topics, subscriptions, groups, states, timers and the cluster. */
  public Admin admin() {
    return admin;
  }

  /**
   * Starts a new producer with the default settings, and waits until a node answers. Only the sends
   * of one producer keep their order, so share it.
   */
  public Producer producer() {
    return producerBuilder().buildConnected();
  }

  /** Begins a producer with its own settings. */
  public Producer.Builder producerBuilder() {
    return new Producer.Builder(this);
  }

  /** Begins a worker for a subscription. */
  public Worker.Builder worker(String topic, String subscription) {
    return new Worker.Builder(this, topic, subscription);
  }

  /** Begins a worker whose handler gets the topic's values. */
  public <T> TypedWorkerBuilder<T> worker(Topic<T> topic, String subscription) {
    return new TypedWorkerBuilder<>(worker(topic.name(), subscription), topic.serde());
  }

  /** Begins a reader for the stored messages of a topic, or of one of its groups. */
  public MessageReader.Builder reader(String topic) {
    return new MessageReader.Builder(this, topic);
  }

  /** Begins a reader that also gives the topic's values. */
  public <T> TypedReader.Builder<T> reader(Topic<T> topic) {
    return new TypedReader.Builder<>(reader(topic.name()), topic);
  }

  /**
   * Ends the workers at once, waits for the pending sends, and closes all producers and
   * connections. To let the handlers finish, close their workers first.
   *
   * @throws LostSendsException as {@link Producer#close} does
   */
  @Override
  public void close() {
    WorkerLoop.abandonAll(List.copyOf(workers));
    List<SendQueues> open;
    synchronized (producers) {
      closed = true;
      open = List.copyOf(producers);
    }
    open.forEach(SendQueues::close);
    var lost = new LostSends();
    for (SendQueues queues : open) {
      queues.drained.join();
      queues.lost().moveTo(lost);
    }
    connections.close();
    lost.throwIfAny();
  }

  void register(SendQueues producer) {
    synchronized (producers) {
      Checks.require(!closed, ErrorCode.CLOSED, "the client is closed");
      producers.add(producer);
    }
  }

  /** The settings of a client. */
  public static final class Builder {
    private final List<String> endpoints;
    private Supplier<ChannelCredentials> transport = InsecureChannelCredentials::create;
    private boolean encrypted;
    private boolean plaintextToken;
    private Supplier<String> tokens;
    private Telemetry telemetry = Telemetry.NONE;
    private long requestTimeoutMs = 30_000;
    private int firstIndex = ThreadLocalRandom.current().nextInt(1 << 20);

    private Builder(String[] endpoints) {
      this.endpoints = Arrays.stream(endpoints).map(String::strip).toList();
    }

    /** Uses TLS, and trusts the JVM's authorities. */
    public Builder tls() {
      return tls(TlsChannelCredentials.create());
    }

    /** Uses TLS with gRPC's {@link TlsChannelCredentials}, for example from a key store. */
    public Builder tls(ChannelCredentials credentials) {
      Checks.requireArgument(
          credentials != null && !(credentials instanceof InsecureChannelCredentials),
          "tls needs credentials that use TLS");
      transport = () -> credentials;
      encrypted = credentials instanceof TlsChannelCredentials;
      return this;
    }

    /**
     * Uses TLS, and trusts the authorities in this PEM file. Each new connection reads it again.
     */
    public Builder tlsFiles(Path authority) {
      Checks.requireArgument(authority != null, "give the file of the authorities, or call tls");
      return useFiles(new TlsFiles(authority, null, null));
    }

    /**
     * Uses TLS with a client certificate. Each new connection reads these PEM files again. While
     * they are missing or don't fit together, the client keeps the last good ones.
     *
     * @param authority the authorities to trust, or null for those of the JVM
     * @param certificate the client's certificate chain
     * @param key the certificate's key, in the format PKCS #8
     */
    public Builder tlsFiles(Path authority, Path certificate, Path key) {
      Checks.requireArgument(
          certificate != null && key != null, "give both a certificate and its key");
      return useFiles(new TlsFiles(authority, certificate, key));
    }

    /** Sends this token with each call. It needs TLS, except on loopback. */
    public Builder token(String token) {
      Checks.requireArgument(
          token != null && !token.isBlank(), "the token is empty; to send none, don't call token");
      tokens = () -> token;
      return this;
    }

    /**
     * Asks for the token before each call and stream, so that it can change. The supplier must be
     * thread-safe, and should cache. If it throws or gives no token, the client retries the call.
     */
    public Builder tokenSupplier(Supplier<String> supplier) {
      tokens = Objects.requireNonNull(supplier);
      return this;
    }

    /** Lets the token travel to other hosts without TLS. */
    public Builder allowPlaintextToken() {
      plaintextToken = true;
      return this;
    }

    /** Sets how long admin calls and readers retry. The default is 30 s. */
    public Builder requestTimeout(Duration timeout) {
      requestTimeoutMs = Checks.millis(timeout);
      return this;
    }

    /** Reports sends, calls and tasks, for example to OpenTelemetry. */
    public Builder telemetry(Telemetry value) {
      telemetry = Objects.requireNonNull(value);
      return this;
    }

    /** Creates the client. It connects at its first call, and begins at a random endpoint. */
    public SeriatimClient build() {
      Checks.requireArgument(!endpoints.isEmpty(), "give at least one endpoint");
      endpoints.forEach(this::check);
      return new SeriatimClient(this);
    }

    Builder beginAtFirstEndpoint() {
      firstIndex = 0;
      return this;
    }

    private Builder useFiles(TlsFiles files) {
      transport = files;
      encrypted = true;
      return this;
    }

    private void check(String endpoint) {
      Checks.requireArgument(
          endpoint.matches("([\\w.-]+|\\[[\\w:.]+]):\\d+"), "%s is no host:port", endpoint);
      Checks.requireArgument(
          URI.create("//" + endpoint).getHost() != null,
          "gRPC refuses the host of %s: use a DNS name without underscores, or an IP address",
          endpoint);
      Checks.requireArgument(
          tokens == null || encrypted || plaintextToken || Credentials.isLoopback(endpoint),
          "the token would reach %s in plain text: call tls or allowPlaintextToken",
          endpoint);
    }
  }
}
