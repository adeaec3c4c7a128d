package seriatim.client;

import static java.lang.System.Logger.Level.WARNING;
import static seriatim.client.Connections.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicLong;
import seriatim.proto.v1.*;

/** The producer's state: for each group, a queue of sends behind at most one run. */
final class SendQueues {
  private static final int IDLE_GROUPS_MAX = 50_000;
  /** Below the 1 MiB at which many proxies drop a request. A larger send travels alone. */
  private static final int REQUEST_BYTES_TARGET = 512 << 10;
  /** What counts for the objects of a message, for a halted group, and for a request's frame. */
  private static final long OVERHEAD_BYTES = 256;

  record Key(String topic, String group) {}

  /** The expected sequence has the form of the wire, where 0 means any. */
  record Send(List<seriatim.proto.v1.Message> messages, List<TimerChange> timers, long bytes, long expected,
      long startMs, CompletableFuture<List<Receipt>> future) {
    boolean needsOwnRun() { return expected > 0 || !timers.isEmpty(); }
  }

  static final class Group {
    final Key key;
    final Queue<Send> waiting = new ArrayDeque<>(1);
    Run run;
    long producerId; // 0: the group takes the newest id, and begins at sequence 1.
    long nextSequence = 1;

    Group(Key key) { this.key = key; }
  }

  /** Sends that travel together. They never change, so each retry is the same. */
  static final class Run {
    final List<Send> sends = new ArrayList<>(1);
    final long formedMs = nowMs();
    Group group;
    int count, failures, timeouts;
    long bytes, producerId;
    long dueMs = formedMs; // The time of the next attempt. Long.MAX_VALUE: an attempt is in flight.
    SeriatimException lastError;
    boolean unknown; // An attempt might have stored the run.
    boolean abandoned; // The sends have timed out. The run goes on, so that nothing overtakes it.
    boolean alone; // The run shares no request, because it might be the reason of a refusal.
    boolean late; // The attempt only asks for the receipt, because a retry might store twice.
  }

  final GetCapabilitiesResponse limits;
  final Completions completions = new Completions();
  private final AtomicLong freeBytes = new AtomicLong();
  private final Map<Key, Group> groups = new HashMap<>();
  private final Map<Key, SeriatimException> halted = new HashMap<>();
  /** Until all futures of these sends are done, their callers can't know of the group's failure. */
  private final Map<Key, List<Send>> failed = new HashMap<>();
  /** The groups with sends or a run, and those of them that a sender can take now. */
  private final Set<Group> active = new LinkedHashSet<>(), ready = new LinkedHashSet<>();
  final CompletableFuture<Void> drained = new CompletableFuture<>();
  private long newestId; // 0: a new id is needed, because a group would use this one a second time.
  private boolean closed;

  SendQueues(long bufferBytesMax, GetCapabilitiesResponse limits) {
    freeBytes.set(bufferBytesMax);
    this.limits = limits;
  }

  synchronized void add(Key key, Send send) {
    SeriatimException.require(!closed, "CLOSED", "the producer is closed");
    long bytes = send.bytes + OVERHEAD_BYTES * send.messages.size();
    SeriatimException.require(OVERHEAD_BYTES * halted.size() + bytes <= freeBytes.get(),
        "BUFFER_FULL", "the buffer is full: wait for earlier sends, or raise bufferBytesMax");
    if (halted.containsKey(key) || !allDone(failed.getOrDefault(key, List.of()))) {
      send.future.completeExceptionally(earlierFailed(halted.get(key))); // The caller knows at once.
      return;
    }
    freeBytes.addAndGet(-bytes);
    if (groups.size() - active.size() > IDLE_GROUPS_MAX) {
      groups.values().retainAll(active);
      newestId = 0;
    }
    Group group = groups.computeIfAbsent(key, Group::new);
    group.waiting.add(send);
    if (group.run == null && active.add(group)) advance(group);
  }

  synchronized void resume(Key key) { halted.remove(key); }

  synchronized CompletableFuture<Void> close() { closed = true; return drained; }

  boolean fits(long bytes, int count, long target) {
    return bytes <= Math.min(target, limits.getRequestBytesMax() - OVERHEAD_BYTES)
        && count <= limits.getRequestMessagesMax();
  }

  /** Waits for runs that can share a request. */
  synchronized List<Run> take() throws InterruptedException {
    while (ready.isEmpty()) wait();
    var runs = new ArrayList<Run>();
    int bytes = 0, count = 0;
    for (Group group : ready) {
      if (group.producerId == 0) group.producerId = newestId;
      Group first = runs.isEmpty() ? group : runs.get(0).group;
      if (group.producerId != first.producerId || !group.key.topic.equals(first.key.topic)) continue;
      Run run = group.run == null ? form(group) : group.run;
      bytes += (int) run.bytes;
      count += run.count;
      if (group != first && (first.run.alone || run.alone || !fits(bytes, count, REQUEST_BYTES_TARGET))) break;
      run.producerId = group.producerId;
      run.dueMs = Long.MAX_VALUE;
      runs.add(run);
    }
    runs.forEach(run -> ready.remove(run.group));
    if (!ready.isEmpty()) notify();
    return runs;
  }

  private Run form(Group group) {
    var run = new Run();
    for (Send send = group.waiting.peek(); send != null; send = group.waiting.peek()) {
      boolean fits = fits(run.bytes + send.bytes, run.count + send.messages.size(), REQUEST_BYTES_TARGET);
      if (run.count > 0 && (!fits || send.needsOwnRun() || run.sends.get(0).needsOwnRun())) break;
      run.sends.add(group.waiting.remove());
      run.count += send.messages.size();
      run.bytes += send.bytes;
    }
    run.group = group;
    return group.run = run;
  }

  synchronized void identified(List<Run> runs, InitProducerResponse identity) {
    if (newestId == 0) newestId = identity.getProducerId();
    runs.forEach(run -> run.dueMs = nowMs());
  }

  synchronized void stored(Run run, List<Receipt> receipts) {
    var next = receipts.iterator();
    for (Send send : unanswered(run)) complete(send, send.messages.stream().map(message -> next.next()).toList(), null);
    run.group.nextSequence += run.count;
    endRun(run.group);
  }

  synchronized void refused(List<Run> runs, SeriatimException answer) {
    boolean tooLate = answer.code.equals("SEQUENCE_CONFLICT") && runs.get(0).late;
    var error = tooLate ? new SeriatimException("WRITER_UNKNOWN", "it is too late to retry", true, null) : answer;
    boolean forgotten = error.code.equals("WRITER_UNKNOWN") || error.code.equals("SEQUENCE_GAP");
    boolean conflict = error.code.equals("SEQUENCE_CONFLICT");
    boolean shared = runs.size() > 1
        && error.code.matches("INVALID_(MESSAGE|GROUP|REQUEST|TIMER)|.*_TOO_LARGE|UNSUPPORTED");
    for (Run run : runs) {
      Group group = run.group;
      if (group.run != run) continue; // It has timed out while it waited for a producer id.
      // The retry of a stored run is no conflict, and no attempt fits a group that has passed it.
      boolean passed = conflict && error.currentSequence >= run.sends.get(0).expected;
      run.unknown = !passed && (run.unknown || error.unknown);
      run.alone |= shared;
      run.lastError = error;
      run.dueMs = nowMs() + pauseMs(run.failures++, error);
      if (error.code.equals("DEADLINE")) run.timeouts++;
      boolean again = error.isRetryable() || shared || forgotten && !run.unknown;
      if (forgotten || !again && run.unknown) {
        if (newestId == group.producerId) newestId = 0;
        group.producerId = 0;
        group.nextSequence = 1;
      }
      if (run.abandoned && (conflict || !run.unknown)) endRun(group);
      else if (!again) {
        if (!conflict) halted.put(group.key, error);
        failAll(group, run.abandoned ? earlierFailed(error) : error, run.unknown);
        endRun(group);
      }
    }
  }

  /** Starts due retries, and fails sends that have timed out. Gives false at the end. */
  synchronized boolean tick(long now, long timeoutMs) {
    boolean pending = !completions.tick();
    failed.values().removeIf(SendQueues::allDone);
    for (Group group : List.copyOf(active)) {
      Run run = group.run;
      if (run != null && run.dueMs <= now) advance(group);
      Send oldest = unanswered(run).isEmpty() ? group.waiting.peek() : run.sends.get(0);
      pending |= oldest != null;
      if (oldest == null || now - oldest.startMs < timeoutMs) continue;
      boolean unknown = run != null && (run.unknown || run.dueMs == Long.MAX_VALUE && run.producerId != 0);
      var cause = run == null ? null : run.lastError;
      failAll(group, new SeriatimException("DEADLINE", "no result in " + timeoutMs + " ms", false, cause), unknown);
      if (unknown && !run.abandoned) freeBytes.addAndGet(-run.bytes);
      if (unknown) run.abandoned = true;
      else endRun(group);
    }
    return pending || !closed;
  }

  /** Fails the group's sends in order. If the run's outcome is unknown, so is that of its sends. */
  private void failAll(Group group, SeriatimException error, boolean unknown) {
    var sends = new ArrayList<>(unanswered(group.run));
    int doubtful = unknown ? sends.size() : 0;
    while (!group.waiting.isEmpty()) sends.add(group.waiting.remove());
    for (int i = 0; i < sends.size(); i++) {
      complete(sends.get(i), null, i == 0 || i < doubtful ? error.withUnknown(i < doubtful) : earlierFailed(error));
    }
    if (!sends.isEmpty()) failed.put(group.key, sends);
    completions.add(CompletableFuture.allOf(), () -> LOG.log(WARNING, "A send to {0} failed: {1}", group.key, error));
  }

  private void complete(Send send, List<Receipt> receipts, SeriatimException error) {
    completions.add(send.future, () -> {
      freeBytes.addAndGet(send.bytes + OVERHEAD_BYTES * send.messages.size());
      if (error == null) send.future.complete(receipts);
      else send.future.completeExceptionally(error);
    });
  }

  private void endRun(Group group) {
    if (group.run != null && group.run.abandoned) freeBytes.addAndGet(group.run.bytes);
    group.run = null;
    if (!group.waiting.isEmpty()) advance(group);
    else if (active.remove(group)) ready.remove(group);
  }

  /** Offers an active group with nothing in flight to the senders. */
  private void advance(Group group) { if (ready.add(group)) notify(); }

  private static boolean allDone(List<Send> sends) { return sends.stream().allMatch(send -> send.future.isDone()); }

  private static List<Send> unanswered(Run run) { return run == null || run.abandoned ? List.of() : run.sends; }

  private static SeriatimException earlierFailed(SeriatimException cause) {
    return new SeriatimException("EARLIER_FAILED", "an earlier send of the group has failed", false, cause);
  }
}
