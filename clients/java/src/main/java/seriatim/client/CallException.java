package seriatim.client;

import java.util.Objects;
import java.util.Optional;

/**
 * The message of a call is stored, but the caller has no reply. Don't send the message again under
 * another id. Repeat the call with its {@link #sendId()}, or pass {@link #receipt()} to {@link
 * Producer#awaitReply}.
 *
 * <ul>
 *   <li>{@code DEADLINE}, {@code GROUP_BLOCKED}, {@code CLOSED}: the message can still be handled.
 *   <li>{@code NO_REPLY}: the message is settled, and has no reply. See {@link #stepOutcome()}.
 *   <li>{@code INVALID_MESSAGE}: the message was handled, but its reply can't be deserialized.
 * </ul>
 */
public final class CallException extends SeriatimException {
  private static final long serialVersionUID = 1L;

  private final CallReceipt receipt;

  CallException(SeriatimException problem, CallReceipt receipt, String sendId) {
    super(
        problem.code,
        "message %d of group \"%s\" was stored: %s"
            .formatted(receipt.sequence(), receipt.group(), problem.detail),
        true,
        problem.getCause());
    this.receipt = receipt;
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
   * With {@code GROUP_BLOCKED} and {@code DEADLINE}, returns why the group waits, such as a
   * handler's error. <b>It can be about another caller's message, so never show it to a
   * visitor.</b> It is empty unless the token has the right to explain the group.
   */
  public Optional<String> reason() {
    return Optional.ofNullable(reason);
  }

  /**
   * Tells whether the step was committed. Only {@code NO_REPLY} and {@code INVALID_MESSAGE} can say
   * so.
   */
  public StepOutcome stepOutcome() {
    return Objects.requireNonNullElse(stepOutcome, StepOutcome.UNKNOWN);
  }
}
