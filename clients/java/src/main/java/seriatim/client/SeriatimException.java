package seriatim.client;

import io.grpc.*;
import java.util.*;

/** A failure of a call. Switch on {@link #code()}, never on the text. */
public final class SeriatimException extends RuntimeException {
  private static final long serialVersionUID = 1L;
  private static final Set<String> RETRYABLE = Set.of("TOPIC_NOT_READY", "NOT_LEADER", "NO_LEADER", "NO_META_LEADER",
      "NOT_COMMITTED", "PEER_UNREACHABLE", "NOT_READY", "SHUTTING_DOWN", "STALE_ROUTE", "WRONG_CLUSTER", "NEW_CLUSTER",
      "OVERLOADED", "DISK_FULL", "DEADLINE", "SUBSCRIPTION_NOT_READY", "TOO_MANY_CONSUMERS", "LIMIT_EXCEEDED");

  /** Whether the failed call has certainly changed nothing, or might have taken effect. */
  public enum Outcome { NOT_APPLIED, UNKNOWN }

  final String code;
  final boolean unknown;
  long currentSequence, retryAfterMs;

  SeriatimException(String code, String message, boolean unknown, Throwable cause) {
    super(code + ": " + message, cause);
    this.code = code;
    this.unknown = unknown;
  }

  /** Translates the error of a generated stub. */
  public static SeriatimException from(Throwable error) {
    if (error instanceof SeriatimException own) return own;
    Status status = Status.fromThrowable(error);
    Metadata trailers = Objects.requireNonNullElse(Status.trailersFromThrowable(error), new Metadata());
    boolean fromGrpc = Objects.toString(trailers.get(Connections.key("content-type"))).startsWith("application/grpc");
    var code = Objects.toString(trailers.get(Connections.key("seriatim-code")), switch (status.getCode()) {
      case DEADLINE_EXCEEDED -> "DEADLINE";
      case UNAUTHENTICATED, PERMISSION_DENIED -> status.getCode().name();
      case UNIMPLEMENTED -> fromGrpc ? "UNSUPPORTED" : "PEER_UNREACHABLE"; // Or a proxy's 404.
      default -> "PEER_UNREACHABLE";
    });
    boolean unknown = !"not-applied".equals(trailers.get(Connections.key("seriatim-outcome")));
    String text = status.getDescription() + (status.getCause() == null ? "" : ": " + status.getCause());
    var result = new SeriatimException(code, text, unknown, error);
    result.retryAfterMs = Long.valueOf(Objects.toString(trailers.get(Connections.key("seriatim-retry-after-ms")), "0"));
    return result;
  }

  /** Gives a stable code of the broker or of this client, such as {@code UNKNOWN_TOPIC}. */
  public String code() { return code; }

  /** Tells whether any attempt of the call might have taken effect. */
  public Outcome outcome() { return unknown ? Outcome.UNKNOWN : Outcome.NOT_APPLIED; }

  /** Gives the number of messages in the group, if the code is {@code SEQUENCE_CONFLICT}. */
  public long currentSequence() { return currentSequence; }

  boolean isRetryable() { return RETRYABLE.contains(code); }

  SeriatimException withUnknown(boolean value) {
    var copy = new SeriatimException(code, getMessage().substring(code.length() + 2), value, getCause());
    copy.currentSequence = currentSequence;
    return copy;
  }

  static void require(boolean condition, String code, String format, Object... values) {
    if (!condition) throw new SeriatimException(code, format.formatted(values), false, null);
  }
}
