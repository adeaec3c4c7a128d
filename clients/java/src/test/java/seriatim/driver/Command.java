package seriatim.driver;

import com.google.gson.annotations.SerializedName;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import seriatim.client.Message;
import seriatim.client.serde.JsonSerde;
import seriatim.client.serde.Serde;

/** The fields of all commands; see test/conformance/README.md. */
record Command(
    long id,
    String op,
    String[] endpoints,
    String token,
    String tokenFile,
    String caFile,
    Long sendTimeoutMs,
    String producerName,
    Long bufferBytes,
    String topic,
    int partitions,
    Long retentionMs,
    String subscription,
    String group,
    List<String> values,
    String value,
    Long expectedSequence,
    Map<String, String> headers,
    String traceparent,
    String sendId,
    boolean independent,
    @SerializedName("wait") boolean waits,
    boolean json,
    long timeoutMs,
    Place receipt,
    int concurrency,
    int messagesPerTask,
    int batch,
    Long taskTimeoutMs,
    Long stopTimeoutMs,
    boolean ignoresCancel,
    boolean fast,
    long task,
    String outcome,
    String reason,
    int doneMessages,
    long postponeMs,
    List<Change> timers,
    String state,
    List<Sent> emits,
    String reply,
    boolean wrapped,
    String callAddress,
    String callGroup,
    String from,
    Long fromMs,
    Place after,
    Long last,
    Long follow,
    boolean resets,
    String position,
    String prefix,
    String resolution,
    String retryFor,
    long sequence,
    long upTo,
    boolean replaces,
    String name,
    String shape) {
  Command {
    headers = Objects.requireNonNullElse(headers, Map.of());
    timers = Objects.requireNonNullElse(timers, List.of());
    emits = Objects.requireNonNullElse(emits, List.of());
  }

  record Place(String group, int partition, long offset, long sequence, long routeEpoch) {}

  record Sent(String topic, String group, String value) {}

  record Change(
      String name,
      boolean cancel,
      boolean shared,
      long afterMs,
      long atMs,
      String value,
      Map<String, String> headers) {
    Message message() {
      Message message = Message.of(Objects.requireNonNullElse(value, ""));
      for (var header : Objects.requireNonNullElse(headers, Map.<String, String>of()).entrySet()) {
        message = message.withHeader(header.getKey(), header.getValue());
      }
      return message;
    }
  }

  /** The type that the JSON scenarios use. */
  record Counter(int n) {}

  /** With {@code json}, each text goes through the client's JSON serde. */
  Serde<String> serde() {
    if (!json) {
      return Serde.string();
    }
    Serde<Counter> counters = JsonSerde.of(Counter.class);
    return Serde.of(
        text -> counters.serialize(Lines.JSON.fromJson(text, Counter.class)),
        bytes -> Lines.JSON.toJson(counters.deserialize(bytes)));
  }
}
