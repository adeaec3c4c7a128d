// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.util.List;

/** The optional values of {@link Admin#createIdentity}. Each has a default. */
public final class CreateIdentityOptions {
  private final seriatim.proto.v1.CreateIdentityRequest.Builder wire;

  /** Begins with the defaults. */
  public CreateIdentityOptions() {
    wire = seriatim.proto.v1.CreateIdentityRequest.newBuilder();
  }

  /**
   * Up to 64 texts of the form RIGHT:TOPIC. RIGHT is produce, read, consume, resolve or admin.
   * TOPIC is a name, or a prefix with {@code *} at its end. The grant {@code backup:*} allows only
   * backups.
   */
  public CreateIdentityOptions grants(List<String> value) {
    wire.clearGrants();
    wire.addAllGrants(WireValues.list(value, WireValues::name));
    return this;
  }

  /** The limits. */
  public CreateIdentityOptions limits(IdentityLimitsOptions value) {
    wire.setLimits(value.toWire());
    return this;
  }

  /**
   * SHA-256 of the token, as 64 lower-case hexadecimal digits. The caller draws the token from at
   * least 32 random bytes. Unset: the identity uses a certificate whose common name is {@code
   * name}.
   */
  public CreateIdentityOptions tokenHash(String value) {
    wire.setTokenHash(WireValues.name(value));
    return this;
  }

  seriatim.proto.v1.CreateIdentityRequest.Builder toWire() {
    return wire.clone();
  }
}
