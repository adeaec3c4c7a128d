package seriatim.client;

/** What has become of a call's message that has no result. */
public enum StepOutcome {
  /** Its step is committed. Its reply is a refusal, or is missing, expired or unreadable. */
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
