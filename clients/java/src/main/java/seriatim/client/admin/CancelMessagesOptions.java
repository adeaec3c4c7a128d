// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The optional values of {@link Admin#cancelMessages}. Each has a default. */
public final class CancelMessagesOptions {
  private final seriatim.proto.v1.CancelMessagesRequest.Builder wire;

  /** Begins with the defaults. */
  public CancelMessagesOptions() {
    wire = seriatim.proto.v1.CancelMessagesRequest.newBuilder();
  }

  /** The sequence of the last message to cancel, from 1. Give either this or {@code all}. */
  public CancelMessagesOptions upTo(long value) {
    wire.setUpTo(WireValues.number(value));
    return this;
  }

  /** Cancels all messages that the group has now. A repeat also cancels those that came since. */
  public CancelMessagesOptions all(boolean value) {
    wire.setAll(value);
    return this;
  }

  /**
   * Optional, with {@code upTo}: the route epoch of that message's receipt. A group that has
   * expired begins again at sequence 1, and this keeps the call from cancelling its new messages.
   */
  public CancelMessagesOptions routeEpoch(long value) {
    wire.setRouteEpoch(WireValues.number(value));
    return this;
  }

  /** Who asks and why, each up to 256 bytes, for the audit log. */
  public CancelMessagesOptions who(String value) {
    wire.setWho(WireValues.text(value));
    return this;
  }

  /** The why. */
  public CancelMessagesOptions why(String value) {
    wire.setWhy(WireValues.text(value));
    return this;
  }

  seriatim.proto.v1.CancelMessagesRequest.Builder toWire() {
    return wire.clone();
  }
}
