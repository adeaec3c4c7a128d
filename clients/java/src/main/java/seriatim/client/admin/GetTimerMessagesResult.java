// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.util.List;

/** The result of {@link Admin#getTimerMessages}. */
public final class GetTimerMessagesResult {
  private final seriatim.proto.v1.GetTimerMessagesResponse wire;

  GetTimerMessagesResult(seriatim.proto.v1.GetTimerMessagesResponse wire) {
    this.wire = wire;
  }

  /** The timers. */
  public List<TimerMessage> timers() {
    return WireValues.list(wire.getTimersList(), TimerMessage::new);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof GetTimerMessagesResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("GetTimerMessagesResult", wire);
  }
}
