// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.util.List;

/** The result of {@link Admin#listOperations}. */
public final class ListOperationsResult {
  private final seriatim.proto.v1.ListOperationsResponse wire;

  ListOperationsResult(seriatim.proto.v1.ListOperationsResponse wire) {
    this.wire = wire;
  }

  /** The newest first. */
  public List<OperationInfo> operations() {
    return WireValues.list(wire.getOperationsList(), OperationInfo::new);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ListOperationsResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("ListOperationsResult", wire);
  }
}
