// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The group traffic. */
public final class GroupTraffic {
  private final seriatim.proto.v1.GroupTraffic wire;

  GroupTraffic(seriatim.proto.v1.GroupTraffic wire) {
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

  /** The bytes per second. */
  public long bytesPerSecond() {
    return wire.getBytesPerSecond();
  }

  /** The messages per second. */
  public long messagesPerSecond() {
    return wire.getMessagesPerSecond();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof GroupTraffic that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("GroupTraffic", wire);
  }
}
