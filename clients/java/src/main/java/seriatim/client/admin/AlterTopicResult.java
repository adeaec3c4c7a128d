// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The result of {@link Admin#alterTopic}. */
public final class AlterTopicResult {
  private final seriatim.proto.v1.AlterTopicResponse wire;

  AlterTopicResult(seriatim.proto.v1.AlterTopicResponse wire) {
    this.wire = wire;
  }

  /** The topic. */
  public TopicInfo topic() {
    return new TopicInfo(wire.getTopic());
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof AlterTopicResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("AlterTopicResult", wire);
  }
}
