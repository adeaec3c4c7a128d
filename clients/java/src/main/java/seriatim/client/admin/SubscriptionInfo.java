// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** The subscription info. */
public final class SubscriptionInfo {
  private final seriatim.proto.v1.SubscriptionInfo wire;

  SubscriptionInfo(seriatim.proto.v1.SubscriptionInfo wire) {
    this.wire = wire;
  }

  /** The topic. */
  public String topic() {
    return wire.getTopic();
  }

  /** The name. */
  public String name() {
    return wire.getName();
  }

  /** The id is never reused, even if the name is. */
  public long id() {
    return wire.getId();
  }

  /** From 1; rises with each reset. */
  public int generation() {
    return wire.getGeneration();
  }

  /** As in CreateSubscriptionRequest, or in the last reset. */
  public SubscriptionStart start() {
    return SubscriptionStart.of(wire.getStartValue());
  }

  /** The start offset. */
  public long startOffset() {
    return wire.getStartOffset();
  }

  /** The start time. */
  public Optional<Instant> startTime() {
    return WireValues.instant(wire.getStartTimeMs());
  }

  /** The max deliveries. */
  public int maxDeliveries() {
    return wire.getMaxDeliveries();
  }

  /** The poison policy. */
  public PoisonPolicy poisonPolicy() {
    return PoisonPolicy.of(wire.getPoisonPolicyValue());
  }

  /** The dead letter topic. */
  public String deadLetterTopic() {
    return wire.getDeadLetterTopic();
  }

  /** The lease. */
  public Duration lease() {
    return Duration.ofMillis(wire.getLeaseMs());
  }

  /** The retain unread. */
  public boolean retainUnread() {
    return wire.getRetainUnread();
  }

  /** The backoff. */
  public Duration backoff() {
    return Duration.ofMillis(wire.getBackoffMs());
  }

  /** The backoff max. */
  public Duration backoffMax() {
    return Duration.ofMillis(wire.getBackoffMaxMs());
  }

  /** The whole subscription is paused. */
  public boolean paused() {
    return wire.getPaused();
  }

  /** False while the subscription is being created, reset or deleted. */
  public boolean ready() {
    return wire.getReady();
  }

  /** The steps. */
  public boolean steps() {
    return wire.getSteps();
  }

  /** The emits to. */
  public List<String> emitsTo() {
    return List.copyOf(wire.getEmitsToList());
  }

  /** The timers in order. */
  public boolean timersInOrder() {
    return wire.getTimersInOrder();
  }

  /** The retry for. */
  public Duration retryFor() {
    return Duration.ofMillis(wire.getRetryForMs());
  }

  /** Only without {@code retainUnread}. 0 then stands for the topic's retention. */
  public Duration expireAfter() {
    return Duration.ofMillis(wire.getExpireAfterMs());
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof SubscriptionInfo that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("SubscriptionInfo", wire);
  }
}
