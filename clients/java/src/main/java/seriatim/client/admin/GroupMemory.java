// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/**
 * Whether a group may sleep or end, apart from its age. It covers all subscriptions of the topic.
 */
public final class GroupMemory {
  private final seriatim.proto.v1.GroupMemory wire;

  GroupMemory(seriatim.proto.v1.GroupMemory wire) {
    this.wire = wire;
  }

  /**
   * Stable name of the first reason that keeps the group in memory, for example {@code timers} or
   * {@code state}; empty: there is none. A later release can add names.
   */
  public String keptBy() {
    return wire.getKeptBy();
  }

  /** The answer as a sentence for people. Never empty. */
  public String why() {
    return wire.getWhy();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof GroupMemory that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("GroupMemory", wire);
  }
}
