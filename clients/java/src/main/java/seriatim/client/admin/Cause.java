// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** The cause. */
public final class Cause {
  private final seriatim.proto.v1.Cause wire;

  Cause(seriatim.proto.v1.Cause wire) {
    this.wire = wire;
  }

  /** The topic. */
  public String topic() {
    return wire.getTopic();
  }

  /** The subscription. */
  public String subscription() {
    return wire.getSubscription();
  }

  /** A hash of {@code text}, before that is cut to 300 characters. */
  public String id() {
    return wire.getId();
  }

  /** The reason, with {@code *} in place of each id and number. */
  public String text() {
    return wire.getText();
  }

  /** The groups. */
  public long groups() {
    return wire.getGroups();
  }

  /** Messages that wait in these groups. */
  public long waiting() {
    return wire.getWaiting();
  }

  /** When the first and the last of them were parked. */
  public Optional<Instant> first() {
    return WireValues.instant(wire.getFirstMs());
  }

  /** When the last one was parked. */
  public Optional<Instant> last() {
    return WireValues.instant(wire.getLastMs());
  }

  /** Up to three of the groups. ExplainGroup gives their whole reason and their message. */
  public List<String> examples() {
    return List.copyOf(wire.getExamplesList());
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Cause that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("Cause", wire);
  }
}
