// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.time.Instant;
import java.util.Optional;

/** The parked group. */
public final class ParkedGroup {
  private final seriatim.proto.v1.ParkedGroup wire;

  ParkedGroup(seriatim.proto.v1.ParkedGroup wire) {
    this.wire = wire;
  }

  /** The group. */
  public String group() {
    return wire.getGroup();
  }

  /** The partition. */
  public int partition() {
    return wire.getPartition();
  }

  /** The route epoch. */
  public long routeEpoch() {
    return wire.getRouteEpoch();
  }

  /** The message that failed. */
  public long headSequence() {
    return wire.getHeadSequence();
  }

  /** The head offset. */
  public long headOffset() {
    return wire.getHeadOffset();
  }

  /** Messages that wait, the head included. */
  public long waiting() {
    return wire.getWaiting();
  }

  /** The failures. */
  public int failures() {
    return wire.getFailures();
  }

  /** The reason that the last consumer gave, or the error code of the dead-letter topic. */
  public String reason() {
    return wire.getReason();
  }

  /** Since when it waits. */
  public Optional<Instant> since() {
    return WireValues.instant(wire.getSinceMs());
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ParkedGroup that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("ParkedGroup", wire);
  }
}
