// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** Where a subscription begins, in every partition. */
public enum SubscriptionStart {
  /** At the first record that is still stored. */
  EARLIEST(0),
  /** After the last record that is stored when the subscription is created or reset. */
  LATEST(1),
  /** At an offset. It is moved into the range from the low to the high watermark. */
  OFFSET(2),
  /** At the first record with this time stamp or a later one. */
  TIME(3),
  /** A value of a later release. */
  UNRECOGNIZED(-1);

  private final int number;

  SubscriptionStart(int number) {
    this.number = number;
  }

  int toWire() {
    WireValues.require(this != UNRECOGNIZED, "UNRECOGNIZED is no value to send");
    return number;
  }

  static SubscriptionStart of(int number) {
    for (SubscriptionStart value : values()) {
      if (value.number == number) {
        return value;
      }
    }
    return UNRECOGNIZED;
  }
}
