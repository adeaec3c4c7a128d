// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The result of {@link Admin#deleteGroup}. */
public final class DeleteGroupResult {
  private final seriatim.proto.v1.DeleteGroupResponse wire;

  DeleteGroupResult(seriatim.proto.v1.DeleteGroupResponse wire) {
    this.wire = wire;
  }

  /**
   * False: the topic has no such group, so nothing was deleted. A deleted group keeps its name
   * until it ends, so a repeated call gives true too.
   */
  public boolean existed() {
    return wire.getExisted();
  }

  /** The messages up to this sequence are deleted. */
  public long lastSequence() {
    return wire.getLastSequence();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof DeleteGroupResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("DeleteGroupResult", wire);
  }
}
