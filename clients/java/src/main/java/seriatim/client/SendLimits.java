package seriatim.client;

import io.grpc.Channel;
import seriatim.proto.v1.BrokerGrpc;
import seriatim.proto.v1.GetCapabilitiesRequest;
import seriatim.proto.v1.GetCapabilitiesResponse;

/**
 * The cluster's limits for sends. Until a node has told them, the defaults of the protocol count.
 */
final class SendLimits {
  /** Covers the fields of a request that belong to no run. */
  private static final int FRAME_BYTES = 256;

  private static final GetCapabilitiesResponse DEFAULTS =
      GetCapabilitiesResponse.newBuilder()
          .setMessageBytesMax(1 << 20)
          .setRequestBytesMax(4 << 20)
          .setRequestMessagesMax(65_536)
          .setGroupBytesMax(256)
          .build();

  private final Connections connections;
  private final long timeoutMs;
  private volatile GetCapabilitiesResponse current = DEFAULTS;

  SendLimits(Connections connections, long timeoutMs) {
    this.connections = connections;
    this.timeoutMs = timeoutMs;
  }

  GetCapabilitiesResponse current() {
    return current;
  }

  boolean areKnown() {
    return current != DEFAULTS;
  }

  boolean fitsRequest(long bytes, int messages) {
    return bytes <= current.getRequestBytesMax() - FRAME_BYTES
        && messages <= current.getRequestMessagesMax();
  }

  /** Blocks until the limits are known. */
  void await() {
    if (!areKnown()) {
      connections.call(true, timeoutMs, this::ask);
    }
  }

  GetCapabilitiesResponse ask(Channel channel) {
    if (!areKnown()) {
      current =
          BrokerGrpc.newBlockingStub(channel)
              .getCapabilities(GetCapabilitiesRequest.getDefaultInstance());
    }
    return current;
  }
}
