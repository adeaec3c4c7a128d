package seriatim.client;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * The sends of a shared run: several with ids, or several independent ones. The broker stores all
 * parts or none. If some are repeats or have a refused id, it gives each of these a verdict, and
 * the run goes again without them. Decision 067 has the reasons.
 */
final class Parts {
  private static final int PARTS_MAX = 1_024;
  private static final int BYTES_MAX = 256 << 10;
  private static final Pattern CONTENT_CODES =
      Pattern.compile("INVALID_(MESSAGE|REQUEST)|(MESSAGE|BATCH)_TOO_LARGE");

  /** The parts of the next attempt. */
  List<PendingSend> open;

  /** Results and refusals wait here until the earlier parts have theirs. */
  final Map<PendingSend, SendResult> results = new HashMap<>();

  final Map<PendingSend, SeriatimException> refusals = new HashMap<>();

  /** They wait while the run tries one part at a time. */
  private List<PendingSend> deferred = List.of();

  private Parts(List<PendingSend> sends) {
    open = sends;
  }

  /** Returns the first waiting sends of a group, or null unless at least two can share a run. */
  static Parts of(GroupQueue group, SendLimits limits) {
    PendingSend first = group.waiting.element();
    boolean needsParts = group.waiting.size() > 1 && first.needsOwnRun();
    if (!needsParts || group.identity == null) {
      return null;
    }
    var sends = new ArrayList<PendingSend>();
    var ids = new HashSet<String>();
    long bytes = 0;
    int messages = 0;
    for (PendingSend send : group.waiting) {
      bytes += send.bytes;
      messages += send.messages.size();
      boolean fits =
          sends.size() < PARTS_MAX && bytes <= BYTES_MAX && limits.fitsRequest(bytes, messages);
      boolean mayJoin = send.mayBePart() && send.isIndependent == first.isIndependent;
      if (!fits || !mayJoin || !send.id.isEmpty() && !ids.add(send.id)) {
        break;
      }
      sends.add(send);
    }
    return sends.size() > 1 ? new Parts(sends) : null;
  }

  static boolean isRefusedId(SeriatimException error) {
    return error.is(ErrorCode.ID_REUSED) || error.is(ErrorCode.TOO_MANY_IDS);
  }

  /**
   * Takes an answer, with one result for each open part, and tells whether they are stored. If not,
   * the parts without a verdict stay open, unless they would overtake a refused one.
   */
  boolean take(List<SendResult> answered, Map<PendingSend, SeriatimException> refused) {
    boolean isStored = refused.isEmpty() && answered.stream().noneMatch(SendResult::isDuplicate);
    refusals.putAll(refused);
    var rest = new ArrayList<PendingSend>();
    for (int i = 0; i < open.size(); i++) {
      PendingSend send = open.get(i);
      if (isStored || answered.get(i).isDuplicate()) {
        results.put(send, answered.get(i));
      } else if (!refused.containsKey(send)) {
        rest.add(send);
      } else if (!send.isIndependent) {
        deferred = List.of();
        break;
      }
    }
    open = rest;
    if (open.isEmpty() && !deferred.isEmpty()) {
      openFirstOf(deferred);
    }
    return isStored;
  }

  /**
   * Takes the refusal of a run that might be stored, and tells whether a part might pass alone. The
   * run keeps its sequence. So a stored part proves that no earlier attempt was stored.
   */
  boolean tryOne(SeriatimException error) {
    if (!CONTENT_CODES.matcher(error.code).matches()) {
      return false;
    }
    if (open.size() > 1) {
      openFirstOf(open);
      return true;
    }
    if (deferred.isEmpty() || !open.get(0).isIndependent) {
      return false;
    }
    refusals.put(open.get(0), error);
    openFirstOf(deferred);
    return true;
  }

  /** Gives the error to each part that has no verdict. */
  void refuseRest(SeriatimException error) {
    open.forEach(send -> refusals.put(send, error));
    deferred.forEach(send -> refusals.put(send, error));
  }

  private void openFirstOf(List<PendingSend> sends) {
    open = List.of(sends.get(0));
    deferred = sends.subList(1, sends.size());
  }
}
