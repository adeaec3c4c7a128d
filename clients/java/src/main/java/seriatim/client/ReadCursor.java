package seriatim.client;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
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

  /** The messages of a response, and how many of the group are missing before them. */
  record Batch(List<StoredMessage> messages, long removed) {}

  private final FetchRequest scope;
  private final long timeoutMs;
  private ReadFrom from;

  /** Null until a response has said where the stream is. */
  private FetchRequest resumption;

  /**
   * Messages before this time are left out. A node gives some if it is old, or the time is ahead.
   */
  private long startTimeMs;

  /** The last sequence that the read has given or passed over. -1 until it is known. */
  private long lastSequence = -1;

  private int failures;
  private long failingSinceMs;

  ReadCursor(FetchRequest scope, ReadFrom from, long timeoutMs) {
    this.scope = scope;
    this.from = from;
    this.timeoutMs = timeoutMs;
    this.startTimeMs = from.fields.getTimeMs();
  }

  FetchRequest request() {
    return resumption == null ? scope.toBuilder().mergeFrom(from.fields).build() : resumption;
  }

  boolean hasPlace() {
    return resumption != null;
  }

  Batch advance(FetchResponse response) {
    List<StoredMessage> messages = messagesOf(response);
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
    failures = 0;
    resumption =
        scope.toBuilder()
            .setFrom(FetchFrom.FETCH_FROM_OFFSET)
            .setPartition(response.getPartition())
            .setRouteEpoch(response.getRouteEpoch())
            .setOffset(nextOffset)
            .setAfterSequence(scope.getFollowGroup() ? Math.max(0, lastSequence) : 0)
            .build();
    return new Batch(fromStartTime(messages), removed);
  }

  /** Returns the pause before the next stream, or throws if the read can't go on. */
  long pauseAfter(SeriatimException error) {
    if (failures == 0) {
      failingSinceMs = Timing.nowMs();
    }
    long pauseMs = Timing.pauseMs(failures++, error);
    if (error.is(ErrorCode.INVALID_REQUEST) && hasPlace() && resumption.getAfterSequence() > 0) {
      // A node of an earlier release refuses this field.
      resumption = resumption.toBuilder().clearAfterSequence().build();
      return 0;
    }
    if (error.is(ErrorCode.INVALID_REQUEST) && !hasPlace()) {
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
    if (mayBeBehind && beginsAtStored() && lastSequence < 0) {
      resumption = null;
    }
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
