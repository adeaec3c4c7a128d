// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The result of {@link Admin#findOffset}. */
public final class FindOffsetResult {
  private final seriatim.proto.v1.FindOffsetResponse wire;

  FindOffsetResult(seriatim.proto.v1.FindOffsetResponse wire) {
    this.wire = wire;
  }

  /** The offset. */
  public long offset() {
    return wire.getOffset();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof FindOffsetResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("FindOffsetResult", wire);
  }
}
