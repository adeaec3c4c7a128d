// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The node summary. */
public final class NodeSummary {
  private final seriatim.proto.v1.NodeSummary wire;

  NodeSummary(seriatim.proto.v1.NodeSummary wire) {
    this.wire = wire;
  }

  /** The id. */
  public int id() {
    return wire.getId();
  }

  /** For clients, host:port. */
  public String address() {
    return wire.getAddress();
  }

  /** False: it did not answer, so the fields below are empty. */
  public boolean answers() {
    return wire.getAnswers();
  }

  /** The version. */
  public String version() {
    return wire.getVersion();
  }

  /** Where it listens for HTTP, host:port. */
  public String httpAddress() {
    return wire.getHttpAddress();
  }

  /** The leads meta. */
  public boolean leadsMeta() {
    return wire.getLeadsMeta();
  }

  /** The led partitions. */
  public int ledPartitions() {
    return wire.getLedPartitions();
  }

  /** Its replicas that are not in sync. */
  public int replicasBehind() {
    return wire.getReplicasBehind();
  }

  /** On the disk of its data directory. */
  public long freeBytes() {
    return wire.getFreeBytes();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof NodeSummary that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("NodeSummary", wire);
  }
}
