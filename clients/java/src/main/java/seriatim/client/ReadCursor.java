package seriatim.client;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import seriatim.proto.v1.FetchRequest;
import seriatim.proto.v1.FetchResponse;

/**
 * How far a reader is in one partition, or in one group over all partitions. It gives the request
 * that continues after a broken stream. Only the reading thread uses it.
 */
final class ReadCursor {
  /**
   * A new leader learns the end of its log with its first commit. Until then it may refuse offsets.
   */
  private static final long BEHIND_MS_MAX = 5_000;

  /** The position before the oldest stored message. */
  private static final String OLDEST = "0:0";

  /**
   * What a response gives the reader.
   *
   * @param removed how many messages of the group are missing before these
   * @param reset null for none
   * @param isAtOldest the reader wanted what is stored and had no message, so it has missed nothing
   * @param position empty unless the response is a notice, which has no messages
   * @param history the last part of its positions, which a restore or a recovery changes
   * @param nextOffset how far the partition is read with this batch
   * @param after by partition, the offsets that the reader must reach before this batch
   */
  record Batch(
      List<StoredMessage> messages,
      long removed,
      ReadReset reset,
      boolean isAtOldest,
      String position,
      String history,
      long nextOffset,
      Map<Integer, Long> after) {}

  private final FetchRequest scope;
  private final long timeoutMs;
  private final ReadFrom from;

  /** Where the next stream continues. Empty for the reader's start. */
  private String position;

  /** A response has said where the stream is. */
  private boolean hasPlace;

  /** Messages before this time are left out. A node gives some if the time is ahead. */
  private long startTimeMs;

  /** See {@link Batch#isAtOldest}. A reset sets it again. */
  private boolean isAtOldest;

  /** Takes the cursor back before its last batch. */
  private Runnable undo;

  private int failures;
  private long failingSinceMs;

  ReadCursor(FetchRequest scope, ReadFrom from, long timeoutMs) {
    this.scope = scope;
    this.from = from;
    this.timeoutMs = timeoutMs;
    this.startTimeMs = from.fields.getTimeMs();
    this.position = from.position;
    this.isAtOldest = from.beginsAtStored();
  }

  FetchRequest request() {
    return scope.toBuilder().mergeFrom(from.fields).setPosition(position).build();
  }

  /** Returns the position after a message of a read with this scope. */
  static String positionAfter(FetchRequest scope, StoredMessage message, String history) {
    String place =
        scope.getFollowGroup()
            ? message.position().toString()
            : "p" + message.partition() + ":" + (message.offset() + 1);
    return place
        + ":"
        + message.timestamp().toEpochMilli()
        + (history.isEmpty() ? "" : ":" + history);
  }

  boolean hasPlace() {
    return hasPlace;
  }

  Batch advance(FetchResponse response) {
    failures = 0;
    hasPlace = true;
    undo = restorer(position, startTimeMs, isAtOldest);
    List<StoredMessage> messages = messagesOf(response);
    long nextOffset = response.getBaseOffset();
    if (!messages.isEmpty()) {
      StoredMessage last = messages.get(messages.size() - 1);
      nextOffset = last.offset() + 1;
      position = positionAfter(scope, last, response.getHistory());
    } else if (!response.getPosition().isEmpty()) {
      position = response.getPosition();
    }
    var batch =
        new Batch(
            fromStartTime(messages),
            response.getRemovedMessages(),
            resetOf(response),
            isAtOldest,
            response.getPosition(),
            messages.isEmpty() ? ReadFrom.historyOf(position) : response.getHistory(),
            nextOffset,
            earlierOffsets(response));
    isAtOldest = (isAtOldest || batch.reset() != null) && batch.messages().isEmpty();
    return batch;
  }

  /** Lets the next stream begin with the last batch. */
  void dropLastBatch() {
    undo.run();
  }

  /** Returns the pause before the next stream, or throws if the read can't go on. */
  long pauseAfter(SeriatimException error) {
    if (error.is(ErrorCode.INVALID_REQUEST) && scope.getWholeTopic()) {
      String text = "a read of a whole topic needs nodes of 0.3.0 (" + error.detail + ")";
      throw new SeriatimException(ErrorCode.UNSUPPORTED, text, error.unknown, error);
    }
    if (failures == 0) {
      failingSinceMs = Timing.nowMs();
    }
    long pauseMs = Timing.pauseMs(failures++, error);
    boolean mayBeBehind = error.is(ErrorCode.OFFSET_OUT_OF_RANGE) && (hasPlace || isAtOldest);
    // Retention may have removed the start of the log before the first message was read.
    if (mayBeBehind && isAtOldest && !scope.getFollowGroup()) {
      position = OLDEST;
    }
    // The token of a stream that has worked may have been replaced since.
    boolean mayHaveNewToken = error.is(ErrorCode.UNAUTHENTICATED) && hasPlace && failures == 1;
    boolean mayRetry = error.isRetryable() || mayBeBehind || mayHaveNewToken;
    if (!mayRetry
        || Timing.nowMs() + pauseMs - failingSinceMs > (mayBeBehind ? BEHIND_MS_MAX : timeoutMs)) {
      throw error.withUnknown(false);
    }
    return pauseMs;
  }

  private Runnable restorer(String oldPosition, long oldStartTimeMs, boolean wasAtOldest) {
    return () -> {
      position = oldPosition;
      startTimeMs = oldStartTimeMs;
      isAtOldest = wasAtOldest;
    };
  }

  private ReadReset resetOf(FetchResponse response) {
    if (response.getResetReason().isEmpty()) {
      return null;
    }
    OptionalInt partition =
        scope.getFollowGroup() ? OptionalInt.empty() : OptionalInt.of(scope.getPartition());
    return new ReadReset(response.getResetReason(), position, partition);
  }

  private static Map<Integer, Long> earlierOffsets(FetchResponse response) {
    var offsets = new HashMap<Integer, Long>();
    for (int i = 0; i < response.getAfterPartitionsCount(); i++) {
      offsets.merge(response.getAfterPartitions(i), response.getAfterOffsets(i), Math::max);
    }
    return offsets;
  }

  private List<StoredMessage> fromStartTime(List<StoredMessage> messages) {
    for (int i = 0; i < messages.size(); i++) {
      if (messages.get(i).timestamp().toEpochMilli() >= startTimeMs) {
        startTimeMs = 0;
        return messages.subList(i, messages.size());
      }
    }
    return List.of();
  }

  private static List<StoredMessage> messagesOf(FetchResponse response) {
    var messages = new ArrayList<StoredMessage>(response.getMessagesCount());
    for (int run = 0; run < response.getRunLengthsCount(); run++) {
      long offset =
          response.getRunOffsetsCount() > 0
              ? response.getRunOffsets(run)
              : response.getBaseOffset() + messages.size();
      long sequence = response.getRunSequences(run);
      Instant timestamp = Instant.ofEpochMilli(response.getRunTimestampsMs(run));
      for (int i = 0; i < response.getRunLengths(run); i++) {
        seriatim.proto.v1.Message wire = response.getMessages(messages.size());
        messages.add(
            new StoredMessage(
                wire.getMessageGroup(),
                response.getPartition(),
                offset + i,
                sequence == 0 ? 0 : sequence + i,
                response.getRunRouteEpochs(run),
                timestamp,
                Message.fromWire(wire)));
      }
    }
    return messages;
  }
}
