// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The result of {@link Admin#deleteTopic}. */
public final class DeleteTopicResult {
  private final seriatim.proto.v1.DeleteTopicResponse wire;

  DeleteTopicResult(seriatim.proto.v1.DeleteTopicResponse wire) {
    this.wire = wire;
  }

  /** The topic's emits to other topics that were unsent just before the deletion. */
  public long unsentEmits() {
    return wire.getUnsentEmits();
  }

  /** Partitions that did not answer in time, and may have more. */
  public int uncountedPartitions() {
    return wire.getUncountedPartitions();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof DeleteTopicResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("DeleteTopicResult", wire);
  }
}
