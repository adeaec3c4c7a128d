// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** Why a group waits. If several kinds apply, the first one in this order counts. */
public enum WaitKind {
  /** The unspecified. */
  UNSPECIFIED(0),
  /** The parked. */
  PARKED(1),
  /** An operator has paused it by name. */
  PAUSED(2),
  /** A consumer has postponed its head, and no consumer got it since. */
  POSTPONED(3),
  /** One of its steps has committed a send that the target does not store. */
  BLOCKED(4),
  /** Its head has failed, and gets another attempt without an operator. Listed only on request. */
  RETRYING(5),
  /** A value of a later release. */
  UNRECOGNIZED(-1);

  private final int number;

  WaitKind(int number) {
    this.number = number;
  }

  int toWire() {
    WireValues.require(this != UNRECOGNIZED, "UNRECOGNIZED is no value to send");
    return number;
  }

  static WaitKind of(int number) {
    for (WaitKind value : values()) {
      if (value.number == number) {
        return value;
      }
    }
    return UNRECOGNIZED;
  }
}
