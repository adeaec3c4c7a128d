// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** Committed emits or timer changes that their target has not confirmed yet. */
public final class UnsentMessages {
  private final seriatim.proto.v1.UnsentMessages wire;

  UnsentMessages(seriatim.proto.v1.UnsentMessages wire) {
    this.wire = wire;
  }

  /** The target. */
  public String topic() {
    return wire.getTopic();
  }

  /** The group. */
  public String group() {
    return wire.getGroup();
  }

  /** The messages. */
  public long messages() {
    return wire.getMessages();
  }

  /** Stable name of the error of the last attempt; empty: none has failed. */
  public String code() {
    return wire.getCode();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof UnsentMessages that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("UnsentMessages", wire);
  }
}
