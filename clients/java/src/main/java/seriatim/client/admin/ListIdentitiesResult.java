// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.util.List;

/** The result of {@link Admin#listIdentities}. */
public final class ListIdentitiesResult {
  private final seriatim.proto.v1.ListIdentitiesResponse wire;

  ListIdentitiesResult(seriatim.proto.v1.ListIdentitiesResponse wire) {
    this.wire = wire;
  }

  /** The identities. */
  public List<IdentityInfo> identities() {
    return WireValues.list(wire.getIdentitiesList(), IdentityInfo::new);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ListIdentitiesResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("ListIdentitiesResult", wire);
  }
}
