// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.util.List;

/** The result of {@link Admin#listRoutes}. */
public final class ListRoutesResult {
  private final seriatim.proto.v1.ListRoutesResponse wire;

  ListRoutesResult(seriatim.proto.v1.ListRoutesResponse wire) {
    this.wire = wire;
  }

  /** Up to 1,000. A page can be empty while the node searches sleeping groups: keep reading. */
  public List<Route> routes() {
    return WireValues.list(wire.getRoutesList(), Route::new);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ListRoutesResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("ListRoutesResult", wire);
  }
}
