// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.util.List;

/** The result of {@link Admin#previewRetention}. */
public final class PreviewRetentionResult {
  private final seriatim.proto.v1.PreviewRetentionResponse wire;

  PreviewRetentionResult(seriatim.proto.v1.PreviewRetentionResponse wire) {
    this.wire = wire;
  }

  /** Stored messages that would be removed. */
  public long messages() {
    return wire.getMessages();
  }

  /** The subscriptions that have not settled some of them. */
  public List<UnsettledMessages> unsettled() {
    return WireValues.list(wire.getUnsettledList(), UnsettledMessages::new);
  }

  /**
   * The subscriptions whose unsettled messages would hold back the whole size limit of a partition.
   * That partition would refuse producers with BACKLOG_FULL.
   */
  public List<String> fullBacklogs() {
    return List.copyOf(wire.getFullBacklogsList());
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof PreviewRetentionResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("PreviewRetentionResult", wire);
  }
}
