// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The result of {@link Admin#discardSends}. */
public final class DiscardSendsResult {
  private final seriatim.proto.v1.DiscardSendsResponse wire;

  DiscardSendsResult(seriatim.proto.v1.DiscardSendsResponse wire) {
    this.wire = wire;
  }

  /** Emits and timer changes that were dropped. */
  public long discarded() {
    return wire.getDiscarded();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof DiscardSendsResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("DiscardSendsResult", wire);
  }
}
