// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** What is given up in the entries up to {@code entry}, by this call or an earlier one. */
public final class DiscardDamagedGroupsResult {
  private final seriatim.proto.v1.DiscardDamagedGroupsResponse wire;

  DiscardDamagedGroupsResult(seriatim.proto.v1.DiscardDamagedGroupsResponse wire) {
    this.wire = wire;
  }

  /** The groups. */
  public long groups() {
    return wire.getGroups();
  }

  /** The timers. */
  public long timers() {
    return wire.getTimers();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof DiscardDamagedGroupsResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("DiscardDamagedGroupsResult", wire);
  }
}
