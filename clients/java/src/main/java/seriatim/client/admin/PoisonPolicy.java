// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The poison policy. */
public enum PoisonPolicy {
  /** The group keeps its order and waits until an operator resolves it. */
  PARK(0),
  /**
   * The message goes to the dead-letter topic, and the group continues after it. If that topic
   * refuses the message for ever, the group is parked.
   */
  SKIP(1),
  /** A value of a later release. */
  UNRECOGNIZED(-1);

  private final int number;

  PoisonPolicy(int number) {
    this.number = number;
  }

  int toWire() {
    WireValues.require(this != UNRECOGNIZED, "UNRECOGNIZED is no value to send");
    return number;
  }

  static PoisonPolicy of(int number) {
    for (PoisonPolicy value : values()) {
      if (value.number == number) {
        return value;
      }
    }
    return UNRECOGNIZED;
  }
}
