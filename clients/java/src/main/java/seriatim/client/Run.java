package seriatim.client;

import java.util.ArrayList;
import java.util.List;

/**
 * Sends of one group that travel together. Each retry is the same, unless {@link Parts} have got a
 * verdict.
 */
final class Run {
  final GroupQueue group;
  final List<PendingSend> sends = new ArrayList<>(1);
  final long formedMs = Timing.nowMs();

  /** Null unless the run is shared. */
  Parts parts;

  /** Of the next attempt. */
  int messages;

  long bytes;

  /** What the buffer holds for sends that have timed out. */
  long heldBytes;

  /** The identity of the newest attempt. Null if that attempt only gets an identity. */
  Identity identity;

  long sequence;
  boolean inFlight;
  long retryAtMs;
  int failures;
  int timeouts;
  SeriatimException lastError;

  /** An attempt might have stored the run. */
  boolean unknown;

  /** The sends have timed out. The run goes on, so that nothing overtakes it. */
  boolean abandoned;

  /** The run shares no request, because it might be the reason of a refusal. */
  boolean alone;

  Run(GroupQueue group) {
    this.group = group;
  }

  void add(PendingSend send) {
    sends.add(send);
    messages += send.messages.size();
    bytes += send.bytes;
  }

  /**
   * Without parts, a send that {@linkplain PendingSend#needsOwnRun needs its own run} is the only
   * one.
   */
  PendingSend first() {
    return sends.get(0);
  }

  /** Returns the sends of the next attempt. */
  List<PendingSend> outgoing() {
    return parts == null ? sends : parts.open;
  }

  /** Returns the id of the run as a whole, which is empty for none. */
  String id() {
    return parts == null ? first().id : "";
  }

  /** Returns the first send that has timed out, or null. */
  PendingSend firstTimedOut() {
    return sends.stream().filter(send -> send.error != null).findFirst().orElse(null);
  }

  /** False if the sends have timed out while the run waited for an identity or a retry. */
  boolean isCurrent() {
    return group.run == this;
  }

  boolean mayBeStored() {
    return unknown || inFlight && identity != null;
  }
}
