// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The node info. */
public final class NodeInfo {
  private final seriatim.proto.v1.NodeInfo wire;

  NodeInfo(seriatim.proto.v1.NodeInfo wire) {
    this.wire = wire;
  }

  /** From 1. */
  public int id() {
    return wire.getId();
  }

  /** Advertised address for clients, host:port. */
  public String address() {
    return wire.getAddress();
  }

  /** True if the node is connected to the answering node, or is that node. */
  public boolean alive() {
    return wire.getAlive();
  }

  /** Process id, as the node registered it at its last start. */
  public int pid() {
    return wire.getPid();
  }

  /** Version of the node's program at its last start. Empty if it is unknown. */
  public String version() {
    return wire.getVersion();
  }

  /** The commit that this program was built from. Empty if it is unknown. */
  public String commit() {
    return wire.getCommit();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof NodeInfo that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("NodeInfo", wire);
  }
}
