// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The optional values of {@link Admin#getOverview}. Each has a default. */
public final class GetOverviewOptions {
  private final seriatim.proto.v1.GetOverviewRequest.Builder wire;

  /** Begins with the defaults. */
  public GetOverviewOptions() {
    wire = seriatim.proto.v1.GetOverviewRequest.newBuilder();
  }

  /** Both unset: all subscriptions. Otherwise only this one, with its causes. */
  public GetOverviewOptions topic(String value) {
    wire.setTopic(WireValues.name(value));
    return this;
  }

  /** The name. */
  public GetOverviewOptions name(String value) {
    wire.setName(WireValues.name(value));
    return this;
  }

  seriatim.proto.v1.GetOverviewRequest.Builder toWire() {
    return wire.clone();
  }
}
