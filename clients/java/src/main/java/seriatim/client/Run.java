package seriatim.client;

import java.util.ArrayList;
import java.util.List;

/** Sends of one group that travel together. They never change, so each retry is the same. */
final class Run {
  final GroupQueue group;
  final List<PendingSend> sends = new ArrayList<>(1);
  final long formedMs = Timing.nowMs();
  int messages;
  long bytes;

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

  /** The number of the last send that waited behind this call when it timed out, or 0. */
  long lastFollower;

  /** The run shares no request, because it might be the reason of a refusal. */
  boolean alone;

  /** The attempt only asks for the receipt; see {@link LateRetries}. */
  boolean late;

  Run(GroupQueue group) {
    this.group = group;
  }

  void add(PendingSend send) {
    sends.add(send);
    messages += send.messages.size();
    bytes += send.bytes;
  }

  /** A send that {@linkplain PendingSend#needsOwnRun needs its own run} is the only one. */
  PendingSend first() {
    return sends.get(0);
  }

  /** False if the sends have timed out while the run waited for an identity or a retry. */
  boolean isCurrent() {
    return group.run == this;
  }

  boolean mayBeStored() {
    return unknown || inFlight && identity != null;
  }
}
