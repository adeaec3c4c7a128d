// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/**
 * What a rewind or a reset does to the state. A subscription with {@code steps} needs KEEP or
 * CLEAR.
 */
public enum StateChoice {
  /** The unspecified. */
  UNSPECIFIED(0),
  /** The keep. */
  KEEP(1),
  /** The clear. */
  CLEAR(2),
  /** A value of a later release. */
  UNRECOGNIZED(-1);

  private final int number;

  StateChoice(int number) {
    this.number = number;
  }

  int toWire() {
    WireValues.require(this != UNRECOGNIZED, "UNRECOGNIZED is no value to send");
    return number;
  }

  static StateChoice of(int number) {
    for (StateChoice value : values()) {
      if (value.number == number) {
        return value;
      }
    }
    return UNRECOGNIZED;
  }
}
