package seriatim.client;

/**
 * A handler throws this if its message can never be handled. The poison policy applies at once. It
 * also counts as the cause of another exception.
 */
public class RejectException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** Takes the reason that operators see. */
  public RejectException(String reason) {
    super(reason);
  }

  /** Takes the reason that operators see, and a cause for the log. */
  public RejectException(String reason, Throwable cause) {
    super(reason, cause);
  }
}
