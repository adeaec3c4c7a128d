// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The optional values of {@link Admin#listStates}. Each has a default. */
public final class ListStatesOptions {
  private final seriatim.proto.v1.ListStatesRequest.Builder wire;

  /** Begins with the defaults. */
  public ListStatesOptions() {
    wire = seriatim.proto.v1.ListStatesRequest.newBuilder();
  }

  /** Only groups whose names begin with this text. Give the same one for each page. */
  public ListStatesOptions prefix(String value) {
    wire.setPrefix(WireValues.text(value));
    return this;
  }

  /** Empty for the first page, and then the last {@code nextCursor}. It does not expire. */
  public ListStatesOptions cursor(String value) {
    wire.setCursor(WireValues.text(value));
    return this;
  }

  /** Most states in the page, up to 1,000; 0: 1,000. A page takes no further state at 1 MiB. */
  public ListStatesOptions limit(int value) {
    wire.setLimit(WireValues.number(value));
    return this;
  }

  seriatim.proto.v1.ListStatesRequest.Builder toWire() {
    return wire.clone();
  }
}
