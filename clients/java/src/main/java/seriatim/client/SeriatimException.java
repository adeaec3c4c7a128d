package seriatim.client;

import java.util.Optional;
import seriatim.proto.v1.FirstReceipt;

/** A failure of a call. Switch on {@link #errorCode()}, never on the text. */
public class SeriatimException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** Says whether a failed call might have changed something. */
  public enum Outcome {
    /** The call has certainly changed nothing. */
    NOT_APPLIED,
    /** The call might have taken effect. */
    UNKNOWN
  }

  final String code;
  final String detail;
  final boolean unknown;

  // Only the code that creates the exception sets these fields.
  boolean retryable;
  boolean fromNode;
  long currentSequence;
  long retryAfterMs;
  String sendId = "";

  /** The group of the failed send, or null. */
  GroupKey sendKey;

  /** Null unless the node has named the first send with a reused id. */
  FirstReceipt firstPlace;

  /** Null for none. It can be a stranger's data, so it is in no text and no serialized form. */
  transient String reason;

  /** Null unless a node has answered a wait for a reply. */
  StepOutcome stepOutcome;

  /** The index of the run for which the node has refused a request, or -1. */
  int refusedRun = -1;

  /** Creates the error of a call that has changed nothing. */
  public SeriatimException(ErrorCode code, String message) {
    this(code.name(), message, false, null);
  }

  /** Creates the error of a call that has changed nothing, with its cause. */
  public SeriatimException(ErrorCode code, String message, Throwable cause) {
    this(code.name(), message, false, cause);
  }

  SeriatimException(ErrorCode code, String message, boolean unknown, Throwable cause) {
    this(code.name(), message, unknown, cause);
  }

  SeriatimException(String code, String message, boolean unknown, Throwable cause) {
    super(code + ": " + message, cause);
    this.code = code;
    this.detail = message;
    this.unknown = unknown;
    this.retryable = ErrorCode.of(code).isRetryable();
  }

  /**
   * Finds the client's error among the causes of an exception, such as the {@code
   * CompletionException} of {@code join}.
   */
  public static Optional<SeriatimException> find(Throwable error) {
    return Causes.find(error, SeriatimException.class::isInstance)
        .map(SeriatimException.class::cast);
  }

  /**
   * Translates the error of a generated gRPC stub. It takes any foreign exception for a failed
   * connection, so use {@link #find} for futures.
   */
  public static SeriatimException from(Throwable error) {
    return find(error).orElseGet(() -> WireErrors.ofCall(error));
  }

  /** Returns the code, or {@link ErrorCode#UNRECOGNIZED} for a code of a later release. */
  public ErrorCode errorCode() {
    return ErrorCode.of(code);
  }

  /** Returns the code as text, such as {@code UNKNOWN_TOPIC}. */
  public String code() {
    return code;
  }

  /** Tells whether any attempt of the call might have taken effect. */
  public Outcome outcome() {
    return unknown ? Outcome.UNKNOWN : Outcome.NOT_APPLIED;
  }

  /** Returns the group's last sequence, if the code is {@link ErrorCode#SEQUENCE_CONFLICT}. */
  public long currentSequence() {
    return currentSequence;
  }

  /** Returns the id of the failed send or call, also one that the producer has made up. */
  public Optional<String> sendId() {
    return sendId.isEmpty() ? Optional.empty() : Optional.of(sendId);
  }

  /**
   * With {@link ErrorCode#ID_REUSED}, returns where the first send with that id has stored its last
   * message. If both sends mean the same request, pass it to {@link Producer#awaitReply}: another
   * id would store the request twice. It is empty if that send only changed timers.
   */
  public Optional<CallReceipt> firstReceipt() {
    if (firstPlace == null || sendKey == null) {
      return Optional.empty();
    }
    return Optional.of(
        new CallReceipt(
            sendKey.topic(),
            sendKey.group(),
            firstPlace.getPartition(),
            firstPlace.getOffset(),
            firstPlace.getSequence(),
            firstPlace.getRouteEpoch()));
  }

  /** Tells whether the same call may succeed later. Check {@link #outcome()} before a repeat. */
  public boolean isRetryable() {
    return retryable;
  }

  boolean is(ErrorCode other) {
    return code.equals(other.name());
  }

  /** Tells whether the node was unreachable or gave no answer in time. */
  boolean isConnectionFailure() {
    return !fromNode && (is(ErrorCode.PEER_UNREACHABLE) || is(ErrorCode.DEADLINE));
  }

  /** The token supplier gets one more chance. The previous error is null for none. */
  boolean mayPassWithNewToken(SeriatimException previous) {
    return is(ErrorCode.UNAUTHENTICATED)
        && (previous == null || !previous.is(ErrorCode.UNAUTHENTICATED));
  }

  /** Tells whether the node has refused only the expected sequence or the id of a send. */
  boolean isRefusedCondition() {
    return is(ErrorCode.SEQUENCE_CONFLICT) || is(ErrorCode.ID_REUSED) || is(ErrorCode.TOO_MANY_IDS);
  }

  SeriatimException withSendId(String id) {
    SeriatimException copy = withUnknown(unknown);
    copy.sendId = id;
    return copy;
  }

  SeriatimException withUnknown(boolean value) {
    var copy = new SeriatimException(code, detail, value, getCause());
    copy.retryable = retryable;
    copy.fromNode = fromNode;
    copy.currentSequence = currentSequence;
    copy.retryAfterMs = retryAfterMs;
    copy.refusedRun = refusedRun;
    copy.sendId = sendId;
    copy.sendKey = sendKey;
    copy.firstPlace = firstPlace;
    return copy;
  }
}
