package seriatim.client;

/**
 * The state of a group can't be deserialized. Its message is not to blame, so the group is parked.
 */
final class UnreadableStateException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  UnreadableStateException(SeriatimException problem) {
    super("the state is unreadable: " + problem.detail, problem.getCause());
  }
}
