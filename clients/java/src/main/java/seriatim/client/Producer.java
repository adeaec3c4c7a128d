package seriatim.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static seriatim.client.SeriatimException.require;
import java.util.*;
import java.util.concurrent.CompletableFuture;
import seriatim.proto.v1.*;

/** Sends messages in batches. The order of the calls is the order in each group. */
public final class Producer implements AutoCloseable {
  private final GetCapabilitiesResponse limits;
  private final SendQueues queues;

  Producer(Connections connections, long timeoutMs, long bufferBytesMax) {
    limits = connections.call(broker -> broker.getCapabilities(GetCapabilitiesRequest.getDefaultInstance()));
    queues = new SendQueues(timeoutMs, bufferBytesMax, limits, connections);
  }

  /** Stores messages of one group once, all or none. Throws if the producer itself refuses. */
  public CompletableFuture<List<Receipt>> send(String topic, String group, Message... messages) {
    return queue(topic, group, 0, messages);
  }

  /** Sends only if the group has this many messages. Fails with SEQUENCE_CONFLICT otherwise. */
  public CompletableFuture<List<Receipt>> send(String topic, String group, long expectedSequence, Message... messages) {
    require(expectedSequence >= 0 && expectedSequence < Sender.PROBE - 1, "INVALID_ARGUMENT", "bad expected sequence");
    return queue(topic, group, expectedSequence + 1, messages);
  }

  /** Lets a group take sends again after a failure has halted it. */
  public void resumeGroup(String topic, String group) { queues.resume(new SendQueues.Key(topic, group)); }

  /** Refuses new sends, and waits for the pending ones, at most for the send timeout. */
  @Override public void close() { queues.close().join(); }

  private CompletableFuture<List<Receipt>> queue(String topic, String group, long expected, Message[] messages) {
    require(isName(topic, 128), "INVALID_TOPIC_NAME", "a topic's name has 1 to 128 characters");
    require(isName(group, limits.getGroupBytesMax()), "INVALID_GROUP", "the group is empty, too long or not UTF-8");
    require(messages.length > 0, "INVALID_ARGUMENT", "a send needs at least one message");
    var encoded = Arrays.stream(messages).map(message -> encode(group, message)).toList();
    // The extra bytes cover the tag and length of each message, and the numbers of the run.
    long bytes = 32 + encoded.stream().mapToLong(message -> message.getSerializedSize() + 6).sum();
    require(queues.fits(bytes, messages.length, Long.MAX_VALUE), "BATCH_TOO_LARGE", "a send must fit into %d bytes"
        + " and %d messages", limits.getRequestBytesMax(), limits.getRequestMessagesMax());
    var send = new SendQueues.Send(encoded, bytes, expected, Connections.nowMs(), new CompletableFuture<>());
    queues.add(new SendQueues.Key(topic, group), send);
    return send.future();
  }

  private seriatim.proto.v1.Message encode(String group, Message message) {
    require(message.headers().size() <= 64 && message.headers().stream().allMatch(h -> isName(h.getName(), 256)),
        "INVALID_MESSAGE", "a message has at most 64 headers, with names of 1 to 256 bytes");
    var wire = seriatim.proto.v1.Message.newBuilder().setMessageGroup(group).setKey(message.key())
        .setValue(message.value()).addAllHeaders(message.headers()).build();
    require(wire.getSerializedSize() <= limits.getMessageBytesMax(), "MESSAGE_TOO_LARGE",
        "the message has %d bytes, the limit is %d", wire.getSerializedSize(), limits.getMessageBytesMax());
    return wire;
  }

  /** Refuses a lone surrogate, which would become "?" and so merge two groups. */
  private static boolean isName(String text, int bytesMax) {
    byte[] bytes = text.getBytes(UTF_8);
    return bytes.length > 0 && bytes.length <= bytesMax && new String(bytes, UTF_8).equals(text);
  }
}
