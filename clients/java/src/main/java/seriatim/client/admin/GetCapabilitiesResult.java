// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.util.List;

/** The result of {@link Admin#getCapabilities}. */
public final class GetCapabilitiesResult {
  private final seriatim.proto.v1.GetCapabilitiesResponse wire;

  GetCapabilitiesResult(seriatim.proto.v1.GetCapabilitiesResponse wire) {
    this.wire = wire;
  }

  /** Values of RequestType that this server knows, ascending. */
  public List<Integer> requestTypes() {
    return List.copyOf(wire.getRequestTypesList());
  }

  /** The server's version, for people. */
  public String version() {
    return wire.getVersion();
  }

  /** The cluster's feature level. It rises only when all nodes support the new level. */
  public int featureLevel() {
    return wire.getFeatureLevel();
  }

  /** Maximum bytes of one encoded Message. Default 1,048,576. */
  public int messageBytesMax() {
    return wire.getMessageBytesMax();
  }

  /** Maximum bytes of one OrderedProduceRequest or ProduceRequest. Default 4,194,304. */
  public int requestBytesMax() {
    return wire.getRequestBytesMax();
  }

  /** Maximum number of messages in one request. Default 65,536. */
  public int requestMessagesMax() {
    return wire.getRequestMessagesMax();
  }

  /** Maximum bytes of a message group. Default 256. */
  public int groupBytesMax() {
    return wire.getGroupBytesMax();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof GetCapabilitiesResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("GetCapabilitiesResult", wire);
  }
}
