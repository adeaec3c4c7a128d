package seriatim.client;

import io.grpc.Metadata;

/** The gRPC headers and trailers of the protocol. */
final class Headers {
  static final Metadata.Key<String> AUTHORIZATION = key("authorization");
  static final Metadata.Key<String> CONTENT_TYPE = key("content-type");
  static final Metadata.Key<String> ATTEMPT = key("seriatim-attempt");
  static final Metadata.Key<String> CLUSTER = key("seriatim-cluster");
  static final Metadata.Key<String> CODE = key("seriatim-code");
  static final Metadata.Key<String> FIRST_RECEIPT = key("seriatim-first-receipt");
  static final Metadata.Key<String> OUTCOME = key("seriatim-outcome");
  static final Metadata.Key<String> RETRY = key("seriatim-retry");
  static final Metadata.Key<String> RETRY_AFTER_MS = key("seriatim-retry-after-ms");
  static final Metadata.Key<String> RUN = key("seriatim-run");
  static final Metadata.Key<String> WORKER_SLOTS = key("seriatim-worker-slots");
  static final Metadata.Key<String> WORKER_STREAM = key("seriatim-worker-stream");

  private Headers() {}

  private static Metadata.Key<String> key(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }
}
