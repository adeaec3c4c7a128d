// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The result of {@link Admin#createTopic}. */
public final class DeclareTopicResult {
  private final seriatim.proto.v1.DeclareTopicResponse wire;

  DeclareTopicResult(seriatim.proto.v1.DeclareTopicResponse wire) {
    this.wire = wire;
  }

  /** The topic. */
  public TopicInfo topic() {
    return new TopicInfo(wire.getTopic());
  }

  /** The report. */
  public DeclarationReport report() {
    return new DeclarationReport(wire.getReport());
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof DeclareTopicResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("DeclareTopicResult", wire);
  }
}
