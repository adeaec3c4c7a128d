package seriatim.client;

/**
 * The message of a call is stored, but the caller has no reply. Don't send the message again under
 * another id. Repeat the call with its {@link #sendId()}, or pass {@link #receipt()} to {@link
 * Producer#awaitReply}.
 *
 * <ul>
 *   <li>{@code DEADLINE}, {@code GROUP_BLOCKED}, {@code CLOSED}: the message can still be handled.
 *   <li>{@code NO_REPLY}: the message is settled, and has no reply.
 *   <li>{@code INVALID_MESSAGE}: the message was handled, but its reply can't be deserialized.
 * </ul>
 */
public final class CallException extends SeriatimException {
  private static final long serialVersionUID = 1L;

  private final CallReceipt receipt;

  CallException(SeriatimException problem, CallReceipt receipt, String sendId) {
    super(
        problem.code,
        "message %d of group \"%s\" is stored: %s"
            .formatted(receipt.sequence(), receipt.group(), problem.detail),
        true,
        problem.getCause());
    this.receipt = receipt;
    this.sendId = sendId;
    retryable = false;
  }

  /** Returns where the message is stored. */
  public CallReceipt receipt() {
    return receipt;
  }
}
