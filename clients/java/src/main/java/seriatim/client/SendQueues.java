package seriatim.client;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** The state of a producer: what each group has to send, and what follows from each answer. */
final class SendQueues {
  private static final int IDLE_GROUPS_MAX = 50_000;

  /** Below the 1 MiB at which many proxies drop a request. A larger send travels alone. */
  private static final int REQUEST_BYTES_TARGET = 512 << 10;

  /** A named producer can ask for this many groups at once. */
  private static final int UNIDENTIFIED_RUNS_MAX = 4_096;

  /**
   * One run can make a node refuse a request with these codes. Among many reused ids, the node
   * names none, and only a smaller request gets a first receipt.
   */
  private static final Pattern CODES_OF_ONE_RUN =
      Pattern.compile("INVALID_(MESSAGE|GROUP|REQUEST|TIMER)|.*_TOO_LARGE|ID_REUSED");

  final SendBuffer buffer;

  /** Completes after {@link #close}, when all futures are done. */
  final CompletableFuture<Void> drained = new CompletableFuture<>();

  /** The count of a named producer must equal its place in the input, so it allows no gap. */
  private final boolean isNamed;

  private final SendLimits limits;
  private final Completions completions = new Completions();
  private final Flushes flushes = new Flushes(completions);
  final Log log = new Log();
  private final Map<GroupKey, GroupQueue> groups = new HashMap<>();
  private final Map<GroupKey, SeriatimException> halted = new HashMap<>();

  /** Until all futures of these sends are done, their callers can't know of the group's failure. */
  private final Map<GroupKey, List<PendingSend>> failed = new HashMap<>();

  /** The groups with sends or a run. */
  private final Set<GroupQueue> active = new HashSet<>();

  /** The active groups that a sender can take now. */
  private final Set<GroupQueue> ready = new LinkedHashSet<>();

  private final Queue<Run> retries =
      new PriorityQueue<>(Comparator.comparingLong(run -> run.retryAtMs));

  /**
   * For groups without an identity. Null if a group would use it a second time, and with a name.
   */
  private Identity newest;

  /** No send times out earlier. */
  private long nextExpiryMs = Long.MAX_VALUE;

  private boolean closed;

  /** What follows from the refusal of a run. */
  private enum Verdict {
    RETRY,
    FORGET,
    FAIL,
    HALT
  }

  SendQueues(long bufferBytesMax, boolean isNamed, SendLimits limits) {
    this.buffer = new SendBuffer(bufferBytesMax);
    this.isNamed = isNamed;
    this.limits = limits;
  }

  /** Gives a send its place in its group, and returns it. */
  synchronized PendingSend add(PendingSend send) {
    Checks.require(!closed, ErrorCode.CLOSED, "the producer is closed");
    buffer.requireSpace(send);
    if (!send.isIndependent && (halted.containsKey(send.key) || hasUnreportedFailure(send.key))) {
      SeriatimException refusal = notTaken(send.key);
      refusedAtCall(send.key, refusal);
      markIfHalted(send.key, refusal);
      if (send.caller.kind() == Caller.Kind.WAITING) {
        throw refusal;
      }
      // The future has no callbacks yet, and the caller knows at once.
      send.fail(refusal);
      return send;
    }
    if (groups.size() - active.size() > IDLE_GROUPS_MAX) {
      groups.values().retainAll(active);
      newest = null;
    }
    buffer.admit(send);
    flushes.admit(send);
    nextExpiryMs = Math.min(nextExpiryMs, send.caller.deadlineMs());
    GroupQueue group = groups.computeIfAbsent(send.key, GroupQueue::new);
    group.waiting.add(send);
    if (active.add(group)) {
      offer(group);
    }
    return send;
  }

  /** Keeps a named producer from going on behind a send that it has not taken. */
  synchronized void refusedAtCall(GroupKey key, SeriatimException error) {
    if (isNamed && !halted.containsKey(key)) {
      halt(key, error);
    }
  }

  synchronized void resume(GroupKey key) {
    if (halted.remove(key) != null) {
      buffer.hold(-SendBuffer.OVERHEAD_BYTES);
    }
  }

  /** Asks a question while the group has nothing under way, and then ends its halt. */
  long askWhenIdle(GroupKey key, long timeoutMs, LongSupplier question) {
    long endMs = Timing.nowMs() + timeoutMs;
    SeriatimException halt;
    while (true) {
      synchronized (this) {
        if (!active.contains(groups.get(key)) && !hasUnreportedFailure(key)) {
          halt = halted.get(key);
          break;
        }
      }
      if (Thread.currentThread().isInterrupted()) {
        throw WireErrors.interrupted(false);
      }
      Checks.require(
          Timing.nowMs() < endMs, ErrorCode.DEADLINE, "a send of the group is still under way");
      LockSupport.parkNanos(Sender.TICK_NANOS);
    }
    long answer = question.getAsLong();
    synchronized (this) {
      // The answer says nothing about a later failure.
      if (halted.get(key) == halt) {
        resume(key);
      }
    }
    return answer;
  }

  void flush() {
    Flush flush;
    synchronized (this) {
      flush = flushes.begin();
    }
    try {
      flush.done.await();
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      synchronized (this) {
        flushes.giveUp(flush);
      }
      throw WireErrors.interrupted(true);
    }
    synchronized (this) {
      flushes.end(flush);
    }
  }

  /** Returns what the close must report. */
  LostSends lost() {
    flushes.independent.moveTo(flushes.unreported);
    return flushes.unreported;
  }

  synchronized void close() {
    if (closed) {
      return;
    }
    closed = true;
    for (List<PendingSend> sends : failed.values()) {
      // The failures of the waiting kind are counted already.
      sends.stream()
          .filter(send -> !send.isDone() && send.caller.kind() != Caller.Kind.WAITING)
          .forEach(flushes.unreported::add);
    }
  }

  /** Waits for runs that can share a request: they have one topic and one identity. */
  synchronized List<Run> take() throws InterruptedException {
    while (ready.isEmpty()) {
      wait();
    }
    var runs = new ArrayList<Run>();
    long bytes = 0;
    int messages = 0;
    for (Iterator<GroupQueue> candidates = ready.iterator(); candidates.hasNext(); ) {
      GroupQueue group = candidates.next();
      if (group.identity == null) {
        group.identity = newest;
      }
      Run first = runs.isEmpty() ? null : runs.get(0);
      if (first != null && !canShareRequest(first.group, group)) {
        continue;
      }
      Run run = group.run == null ? form(group) : group.run;
      bytes += run.bytes;
      messages += run.messages;
      boolean isFull =
          !fits(bytes, messages) || group.identity == null && runs.size() == UNIDENTIFIED_RUNS_MAX;
      if (first != null && (isFull || first.alone || run.alone)) {
        break;
      }
      run.identity = group.identity;
      run.sequence = group.nextSequence;
      run.inFlight = true;
      runs.add(run);
      candidates.remove();
    }
    if (!ready.isEmpty()) {
      notify();
    }
    return runs;
  }

  /** Takes a new identity of a producer without a name. */
  synchronized void identified(List<Run> runs, Identity identity) {
    if (newest == null) {
      newest = identity;
    }
    runs.forEach(this::sendAgainNow);
  }

  /** Takes the place at which a named producer continues in a group. */
  synchronized void opened(Run run, Identity identity, long lastSequence) {
    if (!run.isCurrent()) {
      return;
    }
    run.group.identity = identity;
    run.group.nextSequence = lastSequence + 1;
    sendAgainNow(run);
  }

  /** Takes one result for each send of the run. */
  synchronized void stored(Run run, List<SendResult> results) {
    List<PendingSend> sends = run.group.unansweredInRun();
    for (int i = 0; i < sends.size(); i++) {
      PendingSend send = sends.get(i);
      SendResult result = results.get(i);
      settle(send, () -> send.succeed(result));
    }
    // The repeat of an id uses no sequence.
    if (!results.get(0).isDuplicate()) {
      run.group.nextSequence += run.messages;
    }
    endRun(run.group);
  }

  /** Takes the answer to a shared run; see {@link Parts#take}. */
  synchronized void partsAnswered(
      Run run, List<SendResult> results, Map<PendingSend, SeriatimException> refusals) {
    boolean isStored = run.parts.take(results, refusals);
    if (isStored) {
      run.group.nextSequence += run.messages;
    }
    if (run.parts.open.isEmpty()) {
      settleParts(run, run.sends);
      endRun(run.group);
    } else if (isStored) {
      endBefore(run, run.parts.open.get(0));
    } else if (!run.unknown && run.firstTimedOut() != null) {
      dissolve(run);
    } else {
      sendOpenParts(run);
    }
  }

  /** Takes an error that concerns all these runs, or the one that it names. */
  synchronized void refused(List<Run> runs, SeriatimException error) {
    boolean namesRun =
        !error.isRetryable()
            && !error.unknown
            && error.refusedRun >= 0
            && error.refusedRun < runs.size();
    boolean mustSplit =
        !namesRun && runs.size() > 1 && CODES_OF_ONE_RUN.matcher(error.code).matches();
    for (int i = 0; i < runs.size(); i++) {
      Run run = runs.get(i);
      if (mustSplit) {
        run.alone = true;
        run.unknown |= error.unknown;
        sendAgainNow(run);
      } else if (namesRun && i != error.refusedRun) {
        sendAgainNow(run);
      } else if (run.isCurrent()) {
        refusedOne(run, error);
      }
    }
  }

  /** Starts due retries, and fails sends that have timed out. Returns false at the end. */
  synchronized boolean tick() {
    long now = Timing.nowMs();
    while (!retries.isEmpty() && retries.peek().retryAtMs <= now) {
      sendAgainNow(retries.remove());
    }
    if (now >= nextExpiryMs) {
      expire(now);
    }
    failed.values().removeIf(SendQueues::areDone);
    boolean completed = completions.tick();
    return !(closed && completed && flushes.areAllSettled());
  }

  private static boolean canShareRequest(GroupQueue one, GroupQueue other) {
    return Objects.equals(one.identity, other.identity)
        && one.key.topic().equals(other.key.topic());
  }

  private boolean fits(long bytes, int messages) {
    return bytes <= REQUEST_BYTES_TARGET && limits.fitsRequest(bytes, messages);
  }

  private Run form(GroupQueue group) {
    var run = new Run(group);
    run.parts = Parts.of(group, limits);
    for (int left = run.parts == null ? 1 : run.parts.open.size(); left > 0; left--) {
      run.add(group.waiting.remove());
    }
    boolean takesMore = !run.first().needsOwnRun() && limits.areKnown();
    while (takesMore && !group.waiting.isEmpty()) {
      PendingSend next = group.waiting.element();
      if (next.needsOwnRun()
          || !fits(run.bytes + next.bytes, run.messages + next.messages.size())) {
        break;
      }
      run.add(group.waiting.remove());
    }
    group.run = run;
    return run;
  }

  private void sendOpenParts(Run run) {
    run.messages = run.parts.open.stream().mapToInt(send -> send.messages.size()).sum();
    sendAgainNow(run);
  }

  /** Ends a run that has stored one part. Each part from the deferred one on then tries alone. */
  private void endBefore(Run run, PendingSend deferred) {
    List<PendingSend> answered = run.sends.subList(0, run.sends.indexOf(deferred));
    settleParts(run, answered);
    answered.clear();
    run.sends.forEach(send -> send.isSuspect = true);
    dissolve(run);
  }

  private void settleParts(Run run, List<PendingSend> sends) {
    for (PendingSend send : sends) {
      SeriatimException refusal = run.parts.refusals.get(send);
      boolean isWaiting = send.error == null;
      if (refusal != null && !send.isIndependent) {
        failFrom(run, send, isWaiting ? refusal : earlierFailed(refusal), run.unknown);
        return;
      }
      if (isWaiting && refusal != null) {
        failAlone(send, refusal.withUnknown(run.unknown));
      } else if (isWaiting) {
        SendResult result = run.parts.results.get(send);
        settle(send, () -> send.succeed(result));
      }
    }
  }

  /** Lets the sends of a shared run wait again. The run must certainly not be stored. */
  private void dissolve(Run run) {
    GroupQueue group = run.group;
    List<PendingSend> sends = group.unansweredInRun();
    for (int i = sends.size() - 1; i >= 0; i--) {
      group.waiting.addFirst(sends.get(i));
    }
    endRun(group);
  }

  private void refusedOne(Run run, SeriatimException error) {
    GroupQueue group = run.group;
    // The retry of a stored run is no conflict, and no attempt fits a group that has passed it.
    boolean passed =
        error.is(ErrorCode.SEQUENCE_CONFLICT) && error.currentSequence >= run.first().firstSequence;
    run.unknown = !passed && (run.unknown || error.unknown);
    run.inFlight = false;
    boolean forgotten =
        run.identity != null
            && (error.is(ErrorCode.WRITER_UNKNOWN) || error.is(ErrorCode.SEQUENCE_GAP));
    Verdict verdict = judge(run, error, forgotten);
    run.lastError = error;
    if (run.parts != null && run.unknown && run.parts.tryOne(error)) {
      sendOpenParts(run);
      return;
    }

    // After a refused id, the group keeps its sequence. So no delayed attempt follows the next run.
    boolean keepsSequence = Parts.isRefusedId(error);
    boolean endsInDoubt = verdict != Verdict.RETRY && run.unknown;
    if (forgotten || endsInDoubt && !keepsSequence) {
      dropIdentity(group);
    }
    boolean goesOnAsItIs = verdict == Verdict.RETRY && run.firstTimedOut() == null;
    if (run.parts != null && !run.unknown && !goesOnAsItIs) {
      run.sends.forEach(send -> send.isSuspect = verdict != Verdict.RETRY);
      dissolve(run);
      return;
    }
    if (verdict == Verdict.RETRY) {
      sendAgainLater(run, error);
      return;
    }
    if (run.first().isIndependent) {
      failIndependent(run, error);
      endRun(group);
      return;
    }
    if (verdict == Verdict.HALT) {
      halt(group.key, error);
    }
    if (verdict != Verdict.FORGET) {
      boolean hasTimedOut = group.unansweredInRun().isEmpty();
      failFrom(run, run.first(), hasTimedOut ? earlierFailed(error) : error, run.unknown);
    }
    endRun(group);
  }

  private void failIndependent(Run run, SeriatimException error) {
    if (run.parts == null) {
      run.group.unansweredInRun().forEach(send -> failAlone(send, error.withUnknown(run.unknown)));
    } else {
      run.parts.refuseRest(error);
      settleParts(run, run.sends);
    }
  }

  private static Verdict judge(Run run, SeriatimException error, boolean forgotten) {
    boolean concernsOnlySend = error.isRefusedCondition();
    if (run.abandoned && (concernsOnlySend || !run.unknown)) {
      return Verdict.FORGET;
    }
    if (error.isRetryable() || error.mayPassWithNewToken(run.lastError)) {
      return Verdict.RETRY;
    }
    if (forgotten && !run.unknown) {
      return Verdict.RETRY;
    }
    return concernsOnlySend ? Verdict.FAIL : Verdict.HALT;
  }

  private void halt(GroupKey key, SeriatimException error) {
    if (halted.put(key, error) == null) {
      buffer.hold(SendBuffer.OVERHEAD_BYTES);
    }
  }

  private void dropIdentity(GroupQueue group) {
    if (Objects.equals(newest, group.identity)) {
      newest = null;
    }
    group.identity = null;
    group.nextSequence = 1;
  }

  private void sendAgainNow(Run run) {
    run.inFlight = false;
    if (run.isCurrent()) {
      offer(run.group);
    }
  }

  private void sendAgainLater(Run run, SeriatimException error) {
    if (error.is(ErrorCode.DEADLINE)) {
      run.timeouts++;
    }
    run.retryAtMs = Timing.nowMs() + Timing.pauseMs(run.failures++, error);
    retries.add(run);
  }

  synchronized void expire(long now) {
    nextExpiryMs = Long.MAX_VALUE;
    for (GroupQueue group : List.copyOf(active)) {
      SeriatimException cause = group.run == null ? null : group.run.lastError;
      if (group.unansweredInRun().stream().anyMatch(send -> now >= send.caller.deadlineMs())) {
        expireRun(group.run, now);
      }
      expireWaiting(group, now, cause);
      group
          .unanswered()
          .forEach(send -> nextExpiryMs = Math.min(nextExpiryMs, send.caller.deadlineMs()));
    }
  }

  private void expireRun(Run run, long now) {
    GroupQueue group = run.group;
    boolean unknown = run.mayBeStored();
    if (run.parts != null && !unknown) {
      dissolve(run);
      return;
    }
    List<PendingSend> sends = group.unansweredInRun();
    for (PendingSend send : sends) {
      // Without parts, the run fails as a whole.
      if (send.error != null || run.parts != null && now < send.caller.deadlineMs()) {
        continue;
      }
      SeriatimException error = timedOut(run.lastError);
      if (send.isIndependent) {
        failAlone(send, error.withUnknown(unknown));
      } else {
        failFrom(run, send, error, unknown);
      }
    }
    if (!unknown) {
      endRun(group);
      return;
    }
    // The run goes on, because it might be stored.
    long bytes =
        sends.stream().filter(send -> send.error != null).mapToLong(send -> send.bytes).sum();
    buffer.hold(bytes);
    run.heldBytes += bytes;
    run.abandoned = sends.stream().allMatch(send -> send.error != null);
  }

  /** The sends before the first expired one go on. */
  private void expireWaiting(GroupQueue group, long now, SeriatimException cause) {
    Predicate<PendingSend> isDue = send -> now >= send.caller.deadlineMs();
    if (group.waiting.stream().noneMatch(isDue)) {
      return;
    }
    for (PendingSend send : group.removeWaiting(isDue.and(one -> one.isIndependent))) {
      failAlone(send, timedOut(cause));
    }
    PendingSend first = group.waitingInOrder().filter(isDue).findFirst().orElse(null);
    if (first != null) {
      failInOrder(group.key, group.removeOrderedFrom(first), timedOut(cause), 0);
    }
    if (group.run == null) {
      endRun(group);
    }
  }

  private static SeriatimException timedOut(SeriatimException cause) {
    String text = "no result in time" + (cause == null ? "" : ", after " + cause.getMessage());
    return new SeriatimException(ErrorCode.DEADLINE, text, false, cause);
  }

  /**
   * Fails a send of the run, and the ordered ones behind it. Those of the run share its outcome.
   */
  private void failFrom(Run run, PendingSend first, SeriatimException error, boolean unknown) {
    var sends = new ArrayList<>(run.group.unansweredInRun());
    sends.removeIf(send -> send.number < first.number);
    int doubtful = unknown ? sends.size() : 0;
    sends.addAll(run.group.removeOrderedFrom(first));
    failInOrder(run.group.key, sends, error, doubtful);
  }

  /** The first {@code doubtful} sends might be stored. */
  private void failInOrder(
      GroupKey key, List<PendingSend> sends, SeriatimException error, int doubtful) {
    if (isNamed && !sends.isEmpty()) {
      halt(key, error);
    }
    for (int i = 0; i < sends.size(); i++) {
      boolean mayBeStored = i < doubtful;
      boolean isCause = i == 0 || mayBeStored && !Parts.isRefusedId(error);
      fail(sends.get(i), (isCause ? error : earlierFailed(error)).withUnknown(mayBeStored));
    }
    if (!sends.isEmpty()) {
      failed.computeIfAbsent(key, absent -> new ArrayList<>()).addAll(sends);
    }
    warnOfFailure(key, error);
  }

  private void failAlone(PendingSend send, SeriatimException error) {
    fail(send, error);
    warnOfFailure(send.key, error);
  }

  private void warnOfFailure(GroupKey key, SeriatimException error) {
    completions.add(
        () ->
            log.warn(
                () ->
                    "A send to the topic %s, group %s, has failed: %s"
                        .formatted(key.topic(), key.group(), error.getMessage())));
  }

  /** No pause ends a halt, so {@code EARLIER_FAILED} is not retryable in a halted group. */
  private void markIfHalted(GroupKey key, SeriatimException error) {
    if (error.is(ErrorCode.EARLIER_FAILED) && halted.containsKey(key)) {
      error.retryable = false;
    }
  }

  private void fail(PendingSend send, SeriatimException error) {
    markIfHalted(send.key, error);
    error.sendKey = send.key;
    send.error = error;
    settle(send, () -> send.fail(error));
  }

  private void settle(PendingSend send, Runnable tellCaller) {
    buffer.settled(send);
    completions.add(
        send.caller.future(),
        () -> {
          buffer.completed(send);
          tellCaller.run();
        });
    flushes.settled(send, closed);
  }

  private void endRun(GroupQueue group) {
    if (group.run != null && group.run.heldBytes > 0) {
      buffer.hold(-group.run.heldBytes);
    }
    group.run = null;
    if (group.waiting.isEmpty()) {
      active.remove(group);
      ready.remove(group);
    } else {
      offer(group);
    }
  }

  /** The sender that wakes up wakes the next one, if it leaves groups behind. */
  private void offer(GroupQueue group) {
    if (ready.add(group) && ready.size() == 1) {
      notify();
    }
  }

  private boolean hasUnreportedFailure(GroupKey key) {
    List<PendingSend> sends = failed.get(key);
    return sends != null && !areDone(sends);
  }

  private static boolean areDone(List<PendingSend> sends) {
    return sends.stream().allMatch(PendingSend::isDone);
  }

  private SeriatimException notTaken(GroupKey key) {
    SeriatimException cause = halted.get(key);
    if (cause == null) {
      return earlierFailed(failed.get(key).get(0).error);
    }
    String remedy = isNamed ? "call lastSequence, and go on from that count" : "call resumeGroup";
    String text =
        "the group %s of %s is halted (%s), after %s"
            .formatted(key.group(), key.topic(), remedy, cause.getMessage());
    return new SeriatimException(ErrorCode.EARLIER_FAILED, text, false, cause);
  }

  private static SeriatimException earlierFailed(SeriatimException cause) {
    return new SeriatimException(
        ErrorCode.EARLIER_FAILED,
        "an earlier send of the group has failed with " + cause.code,
        false,
        cause);
  }
}
