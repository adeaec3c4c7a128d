package seriatim.client;

/**
 * The state of a group can't be deserialized. Its message is not to blame, so the group is parked.
 */
final class UnreadableStateException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  UnreadableStateException(SeriatimException problem) {
    this(problem, "");
  }

  UnreadableStateException(SeriatimException problem, String remedy) {
    super("the state is unreadable: " + problem.detail + remedy, problem.getCause());
  }
}
