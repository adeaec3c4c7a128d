// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** The settings of a subscription, as for {@link Admin#createSubscription}. Each has a default. */
public final class SubscriptionSettings {
  final Set<String> changed = new LinkedHashSet<>();
  private final seriatim.proto.v1.CreateSubscriptionRequest.Builder wire;

  /** Begins with the defaults. */
  public SubscriptionSettings() {
    wire = seriatim.proto.v1.CreateSubscriptionRequest.newBuilder();
  }

  /** The start. */
  public SubscriptionSettings start(SubscriptionStart value) {
    wire.setStartValue(value.toWire());
    changed.add("start");
    return this;
  }

  /** Only with SUBSCRIPTION_START_OFFSET. */
  public SubscriptionSettings startOffset(long value) {
    wire.setStartOffset(WireValues.number(value));
    changed.add("start_offset");
    return this;
  }

  /** Only with SUBSCRIPTION_START_TIME. */
  public SubscriptionSettings startTime(Instant value) {
    wire.setStartTimeMs(WireValues.millis(value));
    changed.add("start_time_ms");
    return this;
  }

  /**
   * Failures of a message after which the policy applies, 1 to 1,000; 0: 5. A request that names
   * this field without {@code retryFor} turns that off, so that the number is in force.
   */
  public SubscriptionSettings maxDeliveries(int value) {
    wire.setMaxDeliveries(WireValues.number(value));
    changed.add("max_deliveries");
    return this;
  }

  /** The poison policy. */
  public SubscriptionSettings poisonPolicy(PoisonPolicy value) {
    wire.setPoisonPolicyValue(value.toWire());
    changed.add("poison_policy");
    return this;
  }

  /** An existing topic other than this one; required with POISON_POLICY_SKIP, else empty. */
  public SubscriptionSettings deadLetterTopic(String value) {
    wire.setDeadLetterTopic(WireValues.text(value));
    changed.add("dead_letter_topic");
    return this;
  }

  /**
   * A lease ends after this time if the consumer neither extends nor settles it. 1,000 to 3,600,000
   * ms; 0: 30,000 ms.
   */
  public SubscriptionSettings lease(Duration value) {
    wire.setLeaseMs(WireValues.intMillis(value));
    changed.add("lease_ms");
    return this;
  }

  /**
   * Retention keeps what this subscription has not settled. That is the default, so false counts
   * only if the request names this field. It is then short for an {@code expireAfter} that equals
   * the topic's retention.
   */
  public SubscriptionSettings retainUnread(boolean value) {
    wire.setRetainUnread(value);
    changed.add("retain_unread");
    return this;
  }

  /**
   * Back-off after the first failure; it doubles with each failure. 1 to 86,400,000 ms; 0: 1,000
   * ms.
   */
  public SubscriptionSettings backoff(Duration value) {
    wire.setBackoffMs(WireValues.intMillis(value));
    changed.add("backoff_ms");
    return this;
  }

  /** Longest back-off, at least {@code backoff}, up to 86,400,000 ms; 0: 30,000 ms. */
  public SubscriptionSettings backoffMax(Duration value) {
    wire.setBackoffMaxMs(WireValues.intMillis(value));
    changed.add("backoff_max_ms");
    return this;
  }

  /**
   * Handlers keep state, emit messages and set timers in one commit with the acknowledgement, see
   * Effects. It implies {@code retainUnread}, and can't be changed.
   */
  public SubscriptionSettings steps(boolean value) {
    wire.setSteps(value);
    changed.add("steps");
    return this;
  }

  /**
   * Only with {@code steps}: up to 64 existing topics that handlers can emit to. The creator and
   * each consumer need the right to produce to them. A topic can't be deleted while it is named
   * here.
   */
  public SubscriptionSettings emitsTo(List<String> value) {
    wire.clearEmitsTo();
    wire.addAllEmitsTo(WireValues.list(value, WireValues::name));
    changed.add("emits_to");
    return this;
  }

  /**
   * Only with {@code steps}: a handler gets its timer before each message of the group that was
   * stored at or after the due time, also in a backlog. So the timer's message can come ahead of
   * its place, with a higher sequence than the next message has. Its time stamp is its due time.
   * Without the setting, that happens only while a group has about 768 fired and pending timers. It
   * is the default, so false counts only if the request names this field.
   */
  public SubscriptionSettings timersInOrder(boolean value) {
    wire.setTimersInOrder(value);
    changed.add("timers_in_order");
    return this;
  }

  /**
   * The policy applies when a message has failed for this long, and no longer after {@code
   * maxDeliveries} failures. The pauses are spread at random. 0: off; {@link Admin#FOREVER}: for
   * ever. A new subscription gets an hour, unless the request names this field or {@code
   * maxDeliveries}.
   */
  public SubscriptionSettings retryFor(Duration value) {
    wire.setRetryForMs(WireValues.millisOrForever(value));
    changed.add("retry_for_ms");
    return this;
  }

  /**
   * Retention does not wait for unsettled messages that are older than this, even if their group is
   * parked. Those that it removes count as lost. At least a second; 0: it waits for ever. Not with
   * {@code steps} or {@code retainUnread}.
   */
  public SubscriptionSettings expireAfter(Duration value) {
    wire.setExpireAfterMs(WireValues.millis(value));
    changed.add("expire_after_ms");
    return this;
  }

  seriatim.proto.v1.CreateSubscriptionRequest.Builder toWire() {
    return wire.clone();
  }
}
