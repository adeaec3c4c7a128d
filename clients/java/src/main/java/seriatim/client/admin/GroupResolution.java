// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The group resolution. */
public enum GroupResolution {
  /** The unspecified. */
  UNSPECIFIED(0),
  /** Deliver the head again, with its failures forgotten. */
  RETRY(1),
  /** Settle the head, and continue after it. */
  SKIP(2),
  /** Deliver {@code replacement} in place of the head, in this subscription only. */
  REPLACE(3),
  /** Settle all messages of the group that are stored now. */
  DISCARD(4),
  /** A value of a later release. */
  UNRECOGNIZED(-1);

  private final int number;

  GroupResolution(int number) {
    this.number = number;
  }

  int toWire() {
    WireValues.require(this != UNRECOGNIZED, "UNRECOGNIZED is no value to send");
    return number;
  }

  static GroupResolution of(int number) {
    for (GroupResolution value : values()) {
      if (value.number == number) {
        return value;
      }
    }
    return UNRECOGNIZED;
  }
}
