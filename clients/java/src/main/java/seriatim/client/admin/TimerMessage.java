// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** A pending timer, and the message that it will send. */
public final class TimerMessage {
  private final seriatim.proto.v1.TimerMessage wire;

  TimerMessage(seriatim.proto.v1.TimerMessage wire) {
    this.wire = wire;
  }

  /** The name of the timer. */
  public String name() {
    return wire.getName();
  }

  /** When it is due. */
  public Optional<Instant> due() {
    return WireValues.instant(wire.getDueMs());
  }

  /** The subscription whose handler has set it, as in PendingTimer. */
  public String subscription() {
    return wire.getSubscription();
  }

  /** The key. */
  public byte[] key() {
    return wire.getKey().toByteArray();
  }

  /** The value. */
  public byte[] value() {
    return wire.getValue().toByteArray();
  }

  /** Without the two headers that the broker adds when the timer fires. */
  public List<Header> headers() {
    return WireValues.list(wire.getHeadersList(), Header::new);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof TimerMessage that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("TimerMessage", wire);
  }
}
