// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The result of {@link Admin#rewindGroup}. */
public final class RewindGroupResult {
  private final seriatim.proto.v1.RewindGroupResponse wire;

  RewindGroupResult(seriatim.proto.v1.RewindGroupResponse wire) {
    this.wire = wire;
  }

  /** Number of messages that are delivered again. */
  public long repeatedMessages() {
    return wire.getRepeatedMessages();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof RewindGroupResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("RewindGroupResult", wire);
  }
}
