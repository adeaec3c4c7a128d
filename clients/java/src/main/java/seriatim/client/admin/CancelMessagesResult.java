// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The result of {@link Admin#cancelMessages}. */
public final class CancelMessagesResult {
  private final seriatim.proto.v1.CancelMessagesResponse wire;

  CancelMessagesResult(seriatim.proto.v1.CancelMessagesResponse wire) {
    this.wire = wire;
  }

  /** Messages that this call has cancelled. Those that were settled before do not count. */
  public long cancelled() {
    return wire.getCancelled();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof CancelMessagesResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("CancelMessagesResult", wire);
  }
}
