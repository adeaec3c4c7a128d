package seriatim.client;

import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import java.util.Objects;
import java.util.function.Supplier;

/** How a client proves who it is. It is no record, so that no text shows the token. */
final class Credentials {
  private final Supplier<ChannelCredentials> transport;
  private final Supplier<String> tokens;

  Credentials(Supplier<ChannelCredentials> transport, Supplier<String> tokens) {
    this.transport = transport;
    this.tokens = tokens;
  }

  static boolean isLoopback(String endpoint) {
    return endpoint.matches("(?i)(localhost|127(\\.\\d{1,3}){3}|\\[::1]):\\d+");
  }

  /** Begins a channel. Only TLS to another host may go through the JVM's proxy. */
  ManagedChannelBuilder<?> newChannel(String endpoint) {
    ChannelCredentials current = transport.get();
    String target = "dns:///" + endpoint.replace("[", "%5B").replace("]", "%5D");
    ManagedChannelBuilder<?> builder = Grpc.newChannelBuilder(target, current);
    if (current instanceof InsecureChannelCredentials || isLoopback(endpoint)) {
      builder.proxyDetector(address -> null);
    }
    return builder;
  }

  /** Asks for the token. That may block, so hold no lock. */
  Metadata newHeaders() {
    String token = currentToken();
    // gRPC would write an invalid header into its log.
    Checks.require(
        token.chars().allMatch(unit -> unit >= ' ' && unit <= '~'),
        ErrorCode.UNAUTHENTICATED,
        "the token has a character that is not printable ASCII");
    var headers = new Metadata();
    if (!token.isEmpty()) {
      headers.put(Headers.AUTHORIZATION, "Bearer " + token);
    }
    return headers;
  }

  private String currentToken() {
    try {
      return Objects.requireNonNullElse(tokens.get(), "").strip();
    } catch (RuntimeException thrown) {
      var error =
          new SeriatimException(
              ErrorCode.UNAUTHENTICATED, "the token supplier has failed", false, thrown);
      error.retryable = true;
      throw error;
    }
  }
}
