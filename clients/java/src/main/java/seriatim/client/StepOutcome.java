package seriatim.client;

/** What has become of a call's message that has no reply. */
public enum StepOutcome {
  /** Its step is committed. It gave no reply, or the reply has expired or is unreadable. */
  COMMITTED,
  /** The message is settled without a step: for example, it was skipped, or is a dead letter. */
  NOT_COMMITTED,
  /** A step might be committed, now or later. */
  UNKNOWN;

  static StepOutcome fromWire(String text) {
    return switch (text) {
      case "committed" -> COMMITTED;
      case "not-committed" -> NOT_COMMITTED;
      default -> UNKNOWN;
    };
  }
}
