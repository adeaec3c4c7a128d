// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The meta info. */
public final class MetaInfo {
  private final seriatim.proto.v1.MetaInfo wire;

  MetaInfo(seriatim.proto.v1.MetaInfo wire) {
    this.wire = wire;
  }

  /** Node id; 0: no leader known. */
  public int leader() {
    return wire.getLeader();
  }

  /** Raft term of that leader. */
  public long term() {
    return wire.getTerm();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof MetaInfo that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("MetaInfo", wire);
  }
}
