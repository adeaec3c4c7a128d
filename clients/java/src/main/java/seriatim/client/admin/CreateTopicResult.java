// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The result of {@link Admin#createTopic}. */
public final class CreateTopicResult {
  private final seriatim.proto.v1.CreateTopicResponse wire;

  CreateTopicResult(seriatim.proto.v1.CreateTopicResponse wire) {
    this.wire = wire;
  }

  /** The topic. */
  public TopicInfo topic() {
    return new TopicInfo(wire.getTopic());
  }

  /**
   * Set if the topic existed and differs from what the request names: says how to change it. A
   * setting that is 0 in the request names nothing.
   */
  public String hint() {
    return wire.getHint();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof CreateTopicResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("CreateTopicResult", wire);
  }
}
