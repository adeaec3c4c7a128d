// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The header. */
public final class Header {
  private final seriatim.proto.v1.Header wire;

  Header(seriatim.proto.v1.Header wire) {
    this.wire = wire;
  }

  /** 1 to 256 bytes of UTF-8. */
  public String name() {
    return wire.getName();
  }

  /** Any bytes; may be empty. */
  public byte[] value() {
    return wire.getValue().toByteArray();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Header that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("Header", wire);
  }
}
