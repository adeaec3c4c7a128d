package seriatim.client;

import io.grpc.Metadata;
import io.grpc.Status;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import seriatim.proto.v1.FirstReceipt;
import seriatim.proto.v1.PartitionError;

/** Translates the errors of gRPC and of nodes. */
final class WireErrors {
  private static final Pattern FIRST_RECEIPT =
      Pattern.compile("(\\d{1,9}):(\\d{1,16}):(\\d{1,16}):(\\d{1,16})");

  private WireErrors() {}

  static SeriatimException ofCall(Throwable thrown) {
    Status status = Status.fromThrowable(thrown);
    Metadata trailers =
        Objects.requireNonNullElseGet(Status.trailersFromThrowable(thrown), Metadata::new);
    String nodeCode = trailers.get(Headers.CODE);
    String code = nodeCode == null ? codeOf(status, trailers).name() : nodeCode;
    boolean unknown = !"not-applied".equals(trailers.get(Headers.OUTCOME));
    String text = Objects.toString(status.getDescription(), status.getCode().name());
    if (status.getCause() != null) {
      text += ": " + status.getCause();
    }

    var error = new SeriatimException(code, text, unknown, thrown);
    error.fromNode = nodeCode != null;
    error.retryable |= "yes".equals(trailers.get(Headers.RETRY));
    error.retryAfterMs = number(trailers.get(Headers.RETRY_AFTER_MS), 0);
    error.refusedRun = number(trailers.get(Headers.RUN), -1);
    error.firstPlace = firstReceipt(trailers);
    return error;
  }

  static SeriatimException ofPartition(PartitionError wire) {
    var error =
        new SeriatimException(wire.getCode(), wire.getMessage(), !wire.getNotApplied(), null);
    error.fromNode = true;
    error.retryable |= wire.getRetryable();
    error.currentSequence = wire.getCurrentSequence();
    error.firstPlace = wire.hasFirstReceipt() ? wire.getFirstReceipt() : null;
    return error;
  }

  /** Returns the error of each message or group that has one, by its index in the request. */
  static Map<Integer, SeriatimException> byIndex(List<PartitionError> wires) {
    var errors = new HashMap<Integer, SeriatimException>();
    for (PartitionError wire : wires) {
      SeriatimException error = ofPartition(wire);
      wire.getMessageIndexesList().forEach(index -> errors.put(index, error));
    }
    return errors;
  }

  static SeriatimException interrupted(boolean unknown) {
    return new SeriatimException(ErrorCode.CANCELLED, "the thread was interrupted", unknown, null);
  }

  private static ErrorCode codeOf(Status status, Metadata trailers) {
    return switch (status.getCode()) {
      case DEADLINE_EXCEEDED -> ErrorCode.DEADLINE;
      case UNAUTHENTICATED -> ErrorCode.UNAUTHENTICATED;
      case PERMISSION_DENIED -> ErrorCode.PERMISSION_DENIED;
      // gRPC also gives this status for the 404 of a proxy.
      case UNIMPLEMENTED -> isGrpc(trailers) ? ErrorCode.UNSUPPORTED : ErrorCode.PEER_UNREACHABLE;
      default -> ErrorCode.PEER_UNREACHABLE;
    };
  }

  private static boolean isGrpc(Metadata trailers) {
    return Objects.toString(trailers.get(Headers.CONTENT_TYPE), "").startsWith("application/grpc");
  }

  /** Returns null for none. */
  private static FirstReceipt firstReceipt(Metadata trailers) {
    Matcher parts =
        FIRST_RECEIPT.matcher(Objects.toString(trailers.get(Headers.FIRST_RECEIPT), ""));
    if (!parts.matches()) {
      return null;
    }
    return FirstReceipt.newBuilder()
        .setPartition(Integer.parseInt(parts.group(1)))
        .setOffset(Long.parseLong(parts.group(2)))
        .setSequence(Long.parseLong(parts.group(3)))
        .setRouteEpoch(Long.parseLong(parts.group(4)))
        .build();
  }

  private static int number(String text, int otherwise) {
    return text != null && text.matches("\\d{1,9}") ? Integer.parseInt(text) : otherwise;
  }
}
