package seriatim.client.admin;

import static seriatim.client.admin.WireValues.require;

import seriatim.proto.v1.CancelTimerRequest;
import seriatim.proto.v1.CreateSubscriptionRequest;
import seriatim.proto.v1.GetOverviewRequest;
import seriatim.proto.v1.ResetSubscriptionRequest;
import seriatim.proto.v1.ResolveGroupRequest;
import seriatim.proto.v1.StartRepairRequest;

/** Refuses options that contradict each other, so that a node ignores none of them. */
final class Requests {
  private Requests() {}

  static void check(CreateSubscriptionRequest.Builder request) {
    checkStart(request.getStartValue(), request.getStartOffset(), request.getStartTimeMs());
  }

  static void check(ResetSubscriptionRequest.Builder request) {
    checkStart(request.getStartValue(), request.getStartOffset(), request.getStartTimeMs());
  }

  static void check(ResolveGroupRequest.Builder request) {
    checkReplacement(request.getResolutionValue(), request.hasReplacement());
  }

  static void check(StartRepairRequest.Builder request) {
    checkReplacement(request.getResolutionValue(), request.hasReplacement());
  }

  static void check(CancelTimerRequest.Builder request) {
    require(
        request.getSubscription().isEmpty() || request.getDueMs() > 0, "subscription needs due");
  }

  static void check(GetOverviewRequest.Builder request) {
    require(
        request.getTopic().isEmpty() == request.getName().isEmpty(),
        "give both topic and name, or neither");
  }

  private static void checkStart(int number, long offset, long timeMs) {
    SubscriptionStart start = SubscriptionStart.of(number);
    require(offset == 0 || start == SubscriptionStart.OFFSET, "startOffset needs the start OFFSET");
    require(
        (timeMs > 0) == (start == SubscriptionStart.TIME),
        "give both the start TIME and a startTime, or neither");
  }

  private static void checkReplacement(int resolution, boolean hasReplacement) {
    require(
        hasReplacement == (GroupResolution.of(resolution) == GroupResolution.REPLACE),
        "give both the resolution REPLACE and a replacement, or neither");
  }
}
