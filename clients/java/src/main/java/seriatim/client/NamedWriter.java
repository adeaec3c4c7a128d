package seriatim.client;

import io.grpc.Channel;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import seriatim.proto.v1.BrokerGrpc;
import seriatim.proto.v1.OpenWriterRequest;
import seriatim.proto.v1.OpenWriterResponse;

/** The identity of a producer with a name. It opens the name once, and fences each topic once. */
final class NamedWriter {
  private final String name;

  /** With it, the retry of an opening gets the epoch that the first attempt took. */
  private final String instance = UUID.randomUUID().toString();

  private final Set<String> fencedTopics = ConcurrentHashMap.newKeySet();
  private int previousEpoch;
  private volatile Identity identity;

  NamedWriter(String name) {
    this.name = name;
  }

  /** Null until the first answer of {@link #ask}. */
  Identity identity() {
    return identity;
  }

  /**
   * Asks for the producer's last sequences. Each partition that answers has fenced older producers.
   */
  OpenWriterResponse ask(Channel channel, String topic, List<String> groups) {
    var broker = BrokerGrpc.newBlockingStub(channel);
    if (identity == null) {
      open(broker, topic);
    }
    var request =
        OpenWriterRequest.newBuilder()
            .setTopic(topic)
            .setProducerName(name)
            .setProducerId(identity.id())
            .setEpoch(identity.epoch());
    if (!fencedTopics.contains(topic)) {
      noteFence(topic, broker.openWriter(request.build()));
    }
    return broker.openWriter(request.addAllGroups(groups).build());
  }

  long lastSequence(Channel channel, String topic, String group) {
    OpenWriterResponse response = ask(channel, topic, List.of(group));
    SeriatimException error = WireErrors.byIndex(response.getPartitionErrorsList()).get(0);
    if (error != null) {
      throw error;
    }
    return response.getLastProducerSequences(0);
  }

  private synchronized void open(BrokerGrpc.BrokerBlockingStub broker, String topic) {
    while (identity == null) {
      OpenWriterResponse response =
          broker.openWriter(
              OpenWriterRequest.newBuilder()
                  .setTopic(topic)
                  .setProducerName(name)
                  .setInstance(instance)
                  .setPreviousEpoch(previousEpoch)
                  .build());
      if (response.getOpened()) {
        identity = new Identity(response.getProducerId(), response.getEpoch());
        noteFence(topic, response);
      } else {
        previousEpoch = response.getEpoch();
      }
    }
  }

  /** A partition without a leader must not stop the others, so the next question fences again. */
  private void noteFence(String topic, OpenWriterResponse response) {
    if (response.getPartitionErrorsCount() == 0) {
      fencedTopics.add(topic);
    }
  }
}
