// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** The identity info. */
public final class IdentityInfo {
  private final seriatim.proto.v1.IdentityInfo wire;

  IdentityInfo(seriatim.proto.v1.IdentityInfo wire) {
    this.wire = wire;
  }

  /** The name. */
  public String name() {
    return wire.getName();
  }

  /** The grants. */
  public List<String> grants() {
    return List.copyOf(wire.getGrantsList());
  }

  /** The limits. */
  public IdentityLimits limits() {
    return new IdentityLimits(wire.getLimits());
  }

  /** True: it proves itself with a certificate. False: with a token. */
  public boolean certificate() {
    return wire.getCertificate();
  }

  /** When it was created. */
  public Optional<Instant> created() {
    return WireValues.instant(wire.getCreatedMs());
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof IdentityInfo that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("IdentityInfo", wire);
  }
}
