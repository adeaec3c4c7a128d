package seriatim.client;

import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import java.util.function.Supplier;

/** How a client proves who it is. It is no record, so that no text shows the token. */
final class Credentials {
  private final Supplier<ChannelCredentials> transport;

  /** Null for a client without a token. */
  private final Supplier<String> tokens;

  Credentials(Supplier<ChannelCredentials> transport, Supplier<String> tokens) {
    this.transport = transport;
    this.tokens = tokens;
  }

  static boolean isLoopback(String endpoint) {
    return endpoint.matches("(?i)(localhost|127(\\.\\d{1,3}){3}|\\[::1]):\\d+");
  }

  ManagedChannelBuilder<?> newChannel(String endpoint) {
    ChannelCredentials current = transport.get();
    String target = "dns:///" + endpoint.replace("[", "%5B").replace("]", "%5D");
    ManagedChannelBuilder<?> builder = Grpc.newChannelBuilder(target, current);
    // A token needs no TLS on loopback, so no proxy may see that traffic.
    if (isLoopback(endpoint)) {
      builder.proxyDetector(address -> null);
    }
    return builder;
  }

  /** Asks for the token. That may block, so hold no lock. */
  Metadata newHeaders() {
    String token = tokens == null ? "" : currentToken();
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
    String token;
    try {
      token = tokens.get();
    } catch (Throwable thrown) {
      // The supplier's text might have a secret.
      throw supplierFailure("has thrown " + thrown.getClass().getName());
    }
    if (token == null || token.isBlank()) {
      throw supplierFailure("has given no token");
    }
    return token.strip();
  }

  private static SeriatimException supplierFailure(String what) {
    var error = new SeriatimException(ErrorCode.UNAUTHENTICATED, "the token supplier " + what);
    error.retryable = true;
    return error;
  }
}
