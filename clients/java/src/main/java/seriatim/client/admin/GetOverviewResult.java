// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The result of {@link Admin#getOverview}. */
public final class GetOverviewResult {
  private final seriatim.proto.v1.GetOverviewResponse wire;

  GetOverviewResult(seriatim.proto.v1.GetOverviewResponse wire) {
    this.wire = wire;
  }

  /** The overview. */
  public Overview overview() {
    return new Overview(wire.getOverview());
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof GetOverviewResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("GetOverviewResult", wire);
  }
}
