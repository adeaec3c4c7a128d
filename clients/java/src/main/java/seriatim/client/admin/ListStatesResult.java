// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.util.List;

/** The result of {@link Admin#listStates}. */
public final class ListStatesResult {
  private final seriatim.proto.v1.ListStatesResponse wire;

  ListStatesResult(seriatim.proto.v1.ListStatesResponse wire) {
    this.wire = wire;
  }

  /** The states. */
  public List<ListedState> states() {
    return WireValues.list(wire.getStatesList(), ListedState::new);
  }

  /** Empty: the list has ended. */
  public String nextCursor() {
    return wire.getNextCursor();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ListStatesResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("ListStatesResult", wire);
  }
}
