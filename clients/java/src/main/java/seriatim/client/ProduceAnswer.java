package seriatim.client;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import seriatim.proto.v1.CancelResult;
import seriatim.proto.v1.MessageStatus;
import seriatim.proto.v1.OrderedProduceResponse;
import seriatim.proto.v1.TimerChange;

/** Divides the response to a produce request among its runs and sends. */
final class ProduceAnswer {
  private final List<Run> runs;
  private final OrderedProduceResponse response;

  // One item for each run. A run has either results or an error; otherwise its error is null.
  private final List<List<SendResult>> results = new ArrayList<>();

  private final List<SeriatimException> runErrors = new ArrayList<>();

  /** The refused parts of each shared run. */
  private final Map<Run, Map<PendingSend, SeriatimException>> refusedParts = new HashMap<>();

  /** Reads the whole response first, so that a broken one settles no run. */
  ProduceAnswer(List<Run> runs, OrderedProduceResponse response) {
    this.runs = runs;
    this.response = response;
    Map<Integer, SeriatimException> errors = WireErrors.byIndex(response.getPartitionErrorsList());
    int firstMessage = 0;
    int firstTimer = 0;
    for (Run run : runs) {
      SeriatimException error = errors.get(firstMessage);
      if (run.parts != null && (error == null || Parts.isRefusedId(error))) {
        refusedParts.put(run, refusalsOf(run, firstMessage, errors));
        error = null;
      }
      runErrors.add(error);
      results.add(error == null ? resultsOf(run, firstMessage, firstTimer) : List.of());
      firstMessage += run.messages;
      firstTimer += run.first().timers.size();
    }
  }

  Set<SeriatimException> errorsIfNothingIsStored() {
    return runErrors.contains(null) ? Set.of() : Set.copyOf(runErrors);
  }

  void reportTo(SendQueues queues) {
    synchronized (queues) { // The next request then takes all these groups together.
      for (int i = 0; i < runs.size(); i++) {
        if (refusedParts.containsKey(runs.get(i))) {
          queues.partsAnswered(runs.get(i), results.get(i), refusedParts.get(runs.get(i)));
        } else if (runErrors.get(i) == null) {
          queues.stored(runs.get(i), results.get(i));
        } else {
          queues.refused(List.of(runs.get(i)), runErrors.get(i));
        }
      }
    }
  }

  private static Map<PendingSend, SeriatimException> refusalsOf(
      Run run, int firstMessage, Map<Integer, SeriatimException> errors) {
    var refusals = new HashMap<PendingSend, SeriatimException>();
    int at = firstMessage;
    for (PendingSend send : run.outgoing()) {
      if (errors.containsKey(at)) {
        refusals.put(send, errors.get(at));
      }
      at += send.messages.size();
    }
    return refusals;
  }

  private List<SendResult> resultsOf(Run run, int firstMessage, int firstTimer) {
    Map<String, Boolean> cancels = cancelsOf(run.first().timers, firstTimer);
    var ofSends = new ArrayList<SendResult>(run.sends.size());
    int at = firstMessage;
    for (PendingSend send : run.outgoing()) {
      boolean isRepeat =
          at < response.getStatusesCount()
              && response.getStatuses(at) == MessageStatus.MESSAGE_STATUS_REPEAT;
      long routeEpoch = at < response.getRouteEpochsCount() ? response.getRouteEpochs(at) : 0;
      List<Receipt> receipts = send.hasReceipts ? receipts(at, send.messages.size()) : List.of();
      ofSends.add(new SendResult(send.key, receipts, routeEpoch, isRepeat, cancels));
      at += send.messages.size();
    }
    return ofSends;
  }

  private List<Receipt> receipts(int first, int count) {
    var receipts = new Receipt[count];
    for (int i = 0; i < count; i++) {
      int at = first + i;
      receipts[i] =
          new Receipt(
              response.getPartitions(at), response.getOffsets(at), response.getSequences(at));
    }
    return List.of(receipts);
  }

  private Map<String, Boolean> cancelsOf(List<TimerChange> changes, int first) {
    if (changes.isEmpty() || response.getCancelResultsCount() == 0) {
      return Map.of();
    }
    var cancels = new HashMap<String, Boolean>();
    for (int i = 0; i < changes.size(); i++) {
      CancelResult result = response.getCancelResults(first + i);
      if (result != CancelResult.CANCEL_RESULT_UNKNOWN) {
        cancels.merge(
            changes.get(i).getName(),
            result == CancelResult.CANCEL_RESULT_CANCELLED,
            Boolean::logicalOr);
      }
    }
    return cancels;
  }
}
