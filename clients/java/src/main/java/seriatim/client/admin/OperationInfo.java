// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** The operation info. */
public final class OperationInfo {
  private final seriatim.proto.v1.OperationInfo wire;

  OperationInfo(seriatim.proto.v1.OperationInfo wire) {
    this.wire = wire;
  }

  /** The id. */
  public long id() {
    return wire.getId();
  }

  /** What it does, for people: for example {@code createTopic} or {@code moveGroups}. */
  public String kind() {
    return wire.getKind();
  }

  /** The topic, subscription or node that it is about. */
  public String about() {
    return wire.getAbout();
  }

  /** When it started. */
  public Optional<Instant> started() {
    return WireValues.instant(wire.getStartedMs());
  }

  /** Empty while it runs. */
  public Optional<Instant> ended() {
    return WireValues.instant(wire.getEndedMs());
  }

  /** How many groups have moved, or replicas are replaced. 0 of 0: the operation does not say. */
  public long done() {
    return wire.getDone();
  }

  /** The total. */
  public long total() {
    return wire.getTotal();
  }

  /** What keeps it from going on, a sentence each: for example a partition without a leader. */
  public List<String> waitsFor() {
    return List.copyOf(wire.getWaitsForList());
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof OperationInfo that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("OperationInfo", wire);
  }
}
