// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** A setting whose value was not the wanted one. */
public final class SettingDifference {
  private final seriatim.proto.v1.SettingDifference wire;

  SettingDifference(seriatim.proto.v1.SettingDifference wire) {
    this.wire = wire;
  }

  /** The name of its field, such as {@code retention}. */
  public String setting() {
    return wire.getSetting();
  }

  /**
   * Both as the command line takes them: {@code 30d}, {@code forever}, {@code 0}, {@code 8}, {@code
   * true}, {@code park}, {@code mail,audit}. The wanted {@code emitsTo} includes the topics that
   * were found.
   */
  public String found() {
    return wire.getFound();
  }

  /** The wanted. */
  public String wanted() {
    return wire.getWanted();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof SettingDifference that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("SettingDifference", wire);
  }
}
