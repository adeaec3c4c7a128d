// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.util.List;

/** The result of {@link Admin#listTopics}. */
public final class ListTopicsResult {
  private final seriatim.proto.v1.ListTopicsResponse wire;

  ListTopicsResult(seriatim.proto.v1.ListTopicsResponse wire) {
    this.wire = wire;
  }

  /** The topics. */
  public List<TopicInfo> topics() {
    return WireValues.list(wire.getTopicsList(), TopicInfo::new);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ListTopicsResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("ListTopicsResult", wire);
  }
}
