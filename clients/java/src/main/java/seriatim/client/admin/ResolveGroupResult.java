// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The result of {@link Admin#resolveGroup}. */
public final class ResolveGroupResult {
  private final seriatim.proto.v1.ResolveGroupResponse wire;

  ResolveGroupResult(seriatim.proto.v1.ResolveGroupResponse wire) {
    this.wire = wire;
  }

  /** Messages that were settled without delivery. */
  public long settledMessages() {
    return wire.getSettledMessages();
  }

  /** Messages that wait now and are delivered in order. */
  public long waitingMessages() {
    return wire.getWaitingMessages();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ResolveGroupResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("ResolveGroupResult", wire);
  }
}
