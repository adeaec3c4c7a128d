package seriatim.client;

import java.util.ArrayList;
import java.util.List;
import seriatim.proto.v1.Header;
import seriatim.proto.v1.TimerChange;

/**
 * Checks a send before it is queued, so that it can't spoil a request that it shares with others.
 */
final class SendEncoder {
  static final int HEADERS_MAX = 64;

  private static final int TOPIC_BYTES_MAX = 128;
  private static final int HEADER_NAME_BYTES_MAX = 256;

  /** Covers the numbers of a run. */
  private static final int RUN_BYTES = 32;

  /** Covers the tag and the length of a message, a timer change or an id. */
  private static final int FIELD_BYTES = 6;

  /** Stands for the messages of a send that only changes timers. */
  private static final List<Message> PLACEHOLDER = List.of(Message.of(""));

  private final SendLimits limits;

  SendEncoder(SendLimits limits) {
    this.limits = limits;
  }

  PendingSend encode(SendRequest request, Caller caller, Telemetry.SendObservation observation) {
    checkNames(request.topic(), request.group());
    boolean hasMessages = !request.messages().isEmpty();
    Checks.requireArgument(
        hasMessages || !request.timers.isEmpty(), "a send needs a message or a timer change");

    long bytes = RUN_BYTES + (request.id.isEmpty() ? 0 : 3L * request.id.length() + FIELD_BYTES);
    List<Message> given = hasMessages ? request.messages() : PLACEHOLDER;
    var messages = new ArrayList<seriatim.proto.v1.Message>(given.size());
    for (Message message : given) {
      seriatim.proto.v1.Message wire = encode(request.group(), message);
      messages.add(wire);
      bytes += wire.getSerializedSize() + FIELD_BYTES;
    }
    List<TimerChange> timers = request.timers.isEmpty() ? List.of() : encodeTimers(request);
    for (TimerChange change : timers) {
      bytes += change.getSerializedSize() + FIELD_BYTES;
    }
    checkRequestSize(bytes, messages.size());
    return new PendingSend(request, messages, timers, bytes, caller, observation);
  }

  void checkNames(String topic, String group) {
    Checks.require(
        Checks.isName(topic, TOPIC_BYTES_MAX),
        ErrorCode.INVALID_TOPIC_NAME,
        "a topic's name has 1 to 128 characters");
    Checks.require(
        Checks.isName(group, limits.current().getGroupBytesMax()),
        ErrorCode.INVALID_GROUP,
        "a group is 1 to 256 bytes of UTF-8");
  }

  private seriatim.proto.v1.Message encode(String group, Message message) {
    Checks.require(
        message.headers().size() <= HEADERS_MAX,
        ErrorCode.INVALID_MESSAGE,
        "a message has at most 64 headers");
    for (Header header : message.headers()) {
      Checks.require(
          Checks.isName(header.getName(), HEADER_NAME_BYTES_MAX),
          ErrorCode.INVALID_MESSAGE,
          "a header's name is 1 to 256 bytes of UTF-8");
    }
    seriatim.proto.v1.Message wire = message.toWire(group);
    int bytes = wire.getSerializedSize();
    if (bytes > limits.current().getMessageBytesMax()) {
      limits.await(); // The cluster may allow more than the default.
      int bytesMax = limits.current().getMessageBytesMax();
      Checks.require(
          bytes <= bytesMax,
          ErrorCode.MESSAGE_TOO_LARGE,
          "the message has %d bytes, the limit is %d",
          bytes,
          bytesMax);
    }
    return wire;
  }

  private static List<TimerChange> encodeTimers(SendRequest request) {
    var timers = new ArrayList<TimerChange>();
    for (TimerChange given : request.timers) {
      var change = given.toBuilder().setGroup(request.group());
      if (request.messages().isEmpty()) {
        change.setTimersOnly(true);
      }
      timers.add(change.build());
    }
    return timers;
  }

  private void checkRequestSize(long bytes, int messages) {
    if (limits.fitsRequest(bytes, messages)) {
      return;
    }
    limits.await();
    Checks.require(
        limits.fitsRequest(bytes, messages),
        ErrorCode.BATCH_TOO_LARGE,
        "a send must fit into %d bytes and %d messages",
        limits.current().getRequestBytesMax(),
        limits.current().getRequestMessagesMax());
  }
}
