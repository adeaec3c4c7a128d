// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The result of {@link Admin#getState}. */
public final class GetStateResult {
  private final seriatim.proto.v1.GetStateResponse wire;

  GetStateResult(seriatim.proto.v1.GetStateResponse wire) {
    this.wire = wire;
  }

  /** Empty: the group has none. */
  public byte[] state() {
    return wire.getState().toByteArray();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof GetStateResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("GetStateResult", wire);
  }
}
