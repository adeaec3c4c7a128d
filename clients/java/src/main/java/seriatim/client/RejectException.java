package seriatim.client;

/** A handler throws this if its message can never be handled. The poison policy applies at once. */
public class RejectException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** Takes the reason that operators see. */
  public RejectException(String reason) { super(reason); }
}
