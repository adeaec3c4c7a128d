// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The listed state. */
public final class ListedState {
  private final seriatim.proto.v1.ListedState wire;

  ListedState(seriatim.proto.v1.ListedState wire) {
    this.wire = wire;
  }

  /** The group. */
  public String group() {
    return wire.getGroup();
  }

  /** It is empty only if {@code code} is set. */
  public byte[] state() {
    return wire.getState().toByteArray();
  }

  /** RECORDS_DAMAGED if no replica can read the state; otherwise empty. */
  public String code() {
    return wire.getCode();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ListedState that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("ListedState", wire);
  }
}
