// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.util.List;

/** What a declaration has done. */
public final class DeclarationReport {
  private final seriatim.proto.v1.DeclarationReport wire;

  DeclarationReport(seriatim.proto.v1.DeclarationReport wire) {
    this.wire = wire;
  }

  /** It was missing. Calls at the same moment can all get true, and a repeated call gets false. */
  public boolean created() {
    return wire.getCreated();
  }

  /** The settings that have changed. */
  public List<SettingDifference> changed() {
    return WireValues.list(wire.getChangedList(), SettingDifference::new);
  }

  /** The settings that differ from the request, and stay as they are. */
  public List<SettingDifference> kept() {
    return WireValues.list(wire.getKeptList(), SettingDifference::new);
  }

  /**
   * Only for a subscription that was created: up to this many messages that its start asks for are
   * missing, because retention had removed them.
   */
  public long removedMessages() {
    return wire.getRemovedMessages();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof DeclarationReport that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("DeclarationReport", wire);
  }
}
