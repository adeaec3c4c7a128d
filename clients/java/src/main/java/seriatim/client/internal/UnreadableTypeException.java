package seriatim.client.internal;

/** Jackson blames the type. It also does so if a record gets one field under two names. */
public final class UnreadableTypeException extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  /** Takes Jackson's text. */
  public UnreadableTypeException(String problem) {
    super("Jackson can't read this type: " + problem);
  }
}
