// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The result of {@link Admin#getRoute}. */
public final class GetRouteResult {
  private final seriatim.proto.v1.GetRouteResponse wire;

  GetRouteResult(seriatim.proto.v1.GetRouteResponse wire) {
    this.wire = wire;
  }

  /** The route. */
  public Route route() {
    return new Route(wire.getRoute());
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof GetRouteResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("GetRouteResult", wire);
  }
}
