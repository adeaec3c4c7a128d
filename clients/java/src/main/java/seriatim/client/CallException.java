package seriatim.client;

import java.util.Objects;
import java.util.Optional;
import seriatim.client.internal.Values;
import seriatim.client.serde.Deserializer;

/**
 * The message of a call is stored, but the caller has no result. Unless it was refused, don't send
 * it again under another id. Repeat the call with its {@link #sendId()}, or pass {@link #receipt()}
 * to {@link Producer#awaitReply}.
 *
 * <ul>
 *   <li>{@code REFUSED}: the step has refused the call. {@link #refusal} says why.
 *   <li>{@code DEADLINE}, {@code GROUP_BLOCKED}, {@code CLOSED}: the message can still be handled.
 *   <li>{@code CANCELLED}: somebody has cancelled the message. Your own interrupt, or a cancel of
 *       the future, never gives this class.
 *   <li>{@code NO_REPLY}: the message is settled, and has no reply. See {@link #stepOutcome()}.
 *   <li>{@code INVALID_MESSAGE}: the message was handled, but its reply can't be deserialized.
 * </ul>
 */
public final class CallException extends SeriatimException {
  private static final long serialVersionUID = 1L;

  private final CallReceipt receipt;

  /** Null unless the step has refused the call. */
  private final byte[] refusal;

  CallException(SeriatimException problem, CallReceipt receipt, String sendId, byte[] refusal) {
    super(
        problem.code,
        "message %d of group \"%s\" was stored: %s"
            .formatted(receipt.sequence(), receipt.group(), problem.detail),
        true,
        problem.getCause());
    this.receipt = receipt;
    this.refusal = refusal;
    this.sendId = sendId;
    retryable = false;
    reason = problem.reason;
    stepOutcome = problem.stepOutcome;
  }

  /** Returns where the message is stored. */
  public CallReceipt receipt() {
    return receipt;
  }

  /**
   * With {@code REFUSED}, returns the reply with which the step has refused the call.
   *
   * @throws SeriatimException with {@link ErrorCode#INVALID_MESSAGE} if the bytes are invalid
   */
  public <R> Optional<R> refusal(Deserializer<R> deserializer) {
    Objects.requireNonNull(deserializer, "deserializer");
    return Optional.ofNullable(refusal).map(bytes -> Values.decode(deserializer, bytes.clone()));
  }

  /**
   * With {@code GROUP_BLOCKED} and {@code DEADLINE}, returns why the group waits, such as a
   * handler's error. <b>It can be about another caller's message, so never show it to a
   * visitor.</b> It is empty unless the token has the right to explain the group.
   */
  public Optional<String> reason() {
    return Optional.ofNullable(reason);
  }

  /**
   * Tells whether the step was committed. Only {@code REFUSED}, {@code NO_REPLY}, {@code CANCELLED}
   * and {@code INVALID_MESSAGE} can say so.
   */
  public StepOutcome stepOutcome() {
    return Objects.requireNonNullElse(stepOutcome, StepOutcome.UNKNOWN);
  }
}
