package seriatim.client;

import java.lang.System.Logger.Level;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicBoolean;
import seriatim.proto.v1.FetchFrom;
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

  private static final AtomicBoolean HAS_WARNED = new AtomicBoolean();

  /**
   * What a response gives the reader.
   *
   * @param removed how many messages of the group are missing before these
   * @param reset null for none
   * @param position empty unless the response is a notice, which has no messages
   * @param history the last part of the messages' positions
   */
  record Batch(
      List<StoredMessage> messages,
      long removed,
      ReadReset reset,
      String position,
      String history) {}

  private final FetchRequest scope;
  private final long timeoutMs;
  private ReadFrom from;

  /** Null unless the last response came without notices. */
  private FetchRequest resumption;

  /** Where a stream with notices continues. Empty for the reader's start. */
  private String position;

  /** False while the stream goes to a node that knows no notices, or if the reader wants none. */
  private boolean asksForNotices;

  /** True from a node's refusal of notices until the next break. */
  private boolean isAtOlderNode;

  /** A response has said where the stream is. */
  private boolean hasPlace;

  /**
   * Messages before this time are left out. A node gives some if it is old, or the time is ahead.
   */
  private long startTimeMs;

  /** The last sequence that the read has given or passed over. -1 until it is known. */
  private long lastSequence = -1;

  /** A response has had a message. */
  private boolean hasRead;

  private int failures;
  private long failingSinceMs;

  ReadCursor(FetchRequest scope, ReadFrom from, long timeoutMs) {
    this.scope = scope;
    this.from = from;
    this.timeoutMs = timeoutMs;
    this.startTimeMs = from.fields.getTimeMs();
    this.position = from.position;
    this.asksForNotices = scope.getNotices();
  }

  FetchRequest request() {
    FetchRequest.Builder start = scope.toBuilder().mergeFrom(from.fields);
    if (asksForNotices) {
      return start.setPosition(position).build();
    }
    return resumption == null ? start.clearNotices().build() : resumption;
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

  /** True if the stream lacks notices only because it began without a position. */
  boolean canTurnToNotices() {
    return scope.getNotices() && !asksForNotices && !isAtOlderNode && !position.isEmpty();
  }

  Batch advance(FetchResponse response) {
    if (isAtOlderNode && !HAS_WARNED.getAndSet(true)) {
      Log.LOGGER.log(Level.WARNING, "a node gives no resets, so reads miss deletions; upgrade it");
    }
    failures = 0;
    hasPlace = true;
    List<StoredMessage> messages = messagesOf(response);
    hasRead |= !messages.isEmpty();
    if (scope.getNotices() && !messages.isEmpty()) {
      position = positionAfter(scope, messages.get(messages.size() - 1), response.getHistory());
    }
    return asksForNotices
        ? advanceByPosition(response, messages)
        : advanceByOffset(response, messages);
  }

  private Batch advanceByPosition(FetchResponse response, List<StoredMessage> messages) {
    resumption = null;
    lastSequence = -1;
    if (!response.getPosition().isEmpty()) {
      position = response.getPosition();
    }
    OptionalInt partition =
        scope.getFollowGroup() ? OptionalInt.empty() : OptionalInt.of(scope.getPartition());
    String reason = response.getResetReason();
    return new Batch(
        fromStartTime(messages),
        response.getRemovedMessages(),
        reason.isEmpty() ? null : new ReadReset(reason, position, partition),
        response.getPosition(),
        response.getHistory());
  }

  private Batch advanceByOffset(FetchResponse response, List<StoredMessage> messages) {
    long nextOffset = response.getBaseOffset();
    long removed = response.getRemovedMessages();
    if (!messages.isEmpty()) {
      // A node of an earlier release counts no gaps, so the cursor counts too.
      if (scope.getFollowGroup() && lastSequence >= 0) {
        removed = Math.max(removed, messages.get(0).sequence() - lastSequence - 1);
      }
      StoredMessage last = messages.get(messages.size() - 1);
      nextOffset = last.offset() + 1;
      lastSequence = last.sequence();
    } else if (response.getPassedSequence() > 0) {
      lastSequence = response.getPassedSequence();
    }
    resumption =
        scope.toBuilder()
            .clearNotices()
            .setFrom(FetchFrom.FETCH_FROM_OFFSET)
            .setPartition(response.getPartition())
            .setRouteEpoch(response.getRouteEpoch())
            .setOffset(nextOffset)
            .setAfterSequence(scope.getFollowGroup() ? Math.max(0, lastSequence) : 0)
            .build();
    return new Batch(fromStartTime(messages), removed, null, "", "");
  }

  /** Returns the pause before the next stream, or throws if the read can't go on. */
  long pauseAfter(SeriatimException error) {
    if (canTurnToNotices()) {
      asksForNotices = true;
      return 0;
    }
    if (error.is(ErrorCode.INVALID_REQUEST) && asksForNotices) {
      // A node of an earlier release refuses these fields.
      asksForNotices = false;
      isAtOlderNode = true;
      from = position.isEmpty() ? from : ReadFrom.position(position);
      return 0;
    }
    if (failures == 0) {
      failingSinceMs = Timing.nowMs();
    }
    long pauseMs = Timing.pauseMs(failures++, error);
    if (error.is(ErrorCode.INVALID_REQUEST)
        && resumption != null
        && resumption.getAfterSequence() > 0) {
      // A node of an earlier release refuses this field.
      resumption = resumption.toBuilder().clearAfterSequence().build();
      return 0;
    }
    if (error.is(ErrorCode.INVALID_REQUEST) && resumption == null) {
      // A node of an earlier release knows only offsets, the start and the end.
      if (from.needsGroup()) {
        throw WireErrors.unsupported("this start of a read", error);
      }
      if (from.is(FetchFrom.FETCH_FROM_TIME)) {
        from = ReadFrom.earliest();
        return 0;
      }
    }
    boolean mayBeBehind =
        error.is(ErrorCode.OFFSET_OUT_OF_RANGE) && (hasPlace() || beginsAtStored());
    // Retention may have removed the start of the log before the first message was read.
    if (mayBeBehind && beginsAtStored() && lastSequence < 0 && !hasRead) {
      resumption = null;
      position = "";
      hasPlace = false;
    }
    // The next node may know notices, but it can't continue a group at an offset with them.
    asksForNotices = scope.getNotices() && (!position.isEmpty() || resumption == null);
    isAtOlderNode = false;
    // The token of a stream that has worked may have been replaced since.
    boolean mayHaveNewToken = error.is(ErrorCode.UNAUTHENTICATED) && hasPlace() && failures == 1;
    boolean mayRetry = error.isRetryable() || mayBeBehind || mayHaveNewToken;
    if (!mayRetry
        || Timing.nowMs() + pauseMs - failingSinceMs > (mayBeBehind ? BEHIND_MS_MAX : timeoutMs)) {
      throw error.withUnknown(false);
    }
    return pauseMs;
  }

  private boolean beginsAtStored() {
    return from.is(FetchFrom.FETCH_FROM_EARLIEST) || from.is(FetchFrom.FETCH_FROM_TIME);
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
