// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** State of a group in a subscription. */
public enum GroupState {
  /** Every message is settled. */
  DRAINED(0),
  /** The next consumer with credit gets it. */
  READY(1),
  /** A consumer has it. */
  HELD(2),
  /** Waits after a failure, or because a consumer postponed it. */
  DELAYED(3),
  /** Waits for an operator. */
  PARKED(4),
  /** The group or the whole subscription is paused. */
  PAUSED(5),
  /** Its head is on its way to the dead-letter topic. */
  DEAD_LETTERING(6),
  /**
   * The group's consumer may resume its lease for up to 2 seconds after a broken stream or a leader
   * change.
   */
  WAITING_FOR_HOLDER(7),
  /**
   * The group has moved, and its earlier partition still has unsettled messages or unsent emits.
   * They come first.
   */
  MOVING(8),
  /** A value of a later release. */
  UNRECOGNIZED(-1);

  private final int number;

  GroupState(int number) {
    this.number = number;
  }

  int toWire() {
    WireValues.require(this != UNRECOGNIZED, "UNRECOGNIZED is no value to send");
    return number;
  }

  static GroupState of(int number) {
    for (GroupState value : values()) {
      if (value.number == number) {
        return value;
      }
    }
    return UNRECOGNIZED;
  }
}
