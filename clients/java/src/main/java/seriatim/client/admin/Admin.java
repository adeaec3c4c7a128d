package seriatim.client.admin;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import seriatim.client.ErrorCode;
import seriatim.client.SeriatimException;
import seriatim.client.internal.StateCodec;
import seriatim.client.internal.Transport;
import seriatim.client.internal.Values;
import seriatim.client.internal.Warnings;
import seriatim.client.serde.Deserializer;
import seriatim.client.serde.Serializer;
import seriatim.proto.v1.AlterSubscriptionRequest;
import seriatim.proto.v1.AlterTopicRequest;
import seriatim.proto.v1.BrokerGrpc;
import seriatim.proto.v1.CreateSubscriptionRequest;
import seriatim.proto.v1.DeclareSubscriptionRequest;
import seriatim.proto.v1.DeclareTopicRequest;
import seriatim.proto.v1.SubscriptionsGrpc;

/**
 * Shows and changes topics, subscriptions, groups, states, timers and the cluster. Get it from
 * {@link seriatim.client.SeriatimClient#admin}. It is thread-safe.
 *
 * <pre>{@code
 * admin.createTopic("orders", new TopicSettings().partitions(4).retention(Duration.ofDays(30)));
 * admin.resolveGroup("orders", "billing", "order-17", GroupResolution.RETRY);
 * }</pre>
 *
 * <p>Each method blocks, and throws {@link SeriatimException}. It retries until the client's
 * request timeout. After an unknown outcome, it retries only a call whose repeat has no further
 * effect.
 */
public final class Admin extends AdminCalls {
  /**
   * The {@link SubscriptionSettings#retryFor} of a subscription that never gives up. Any longer
   * time means the same.
   */
  public static final Duration FOREVER = Duration.ofMillis(WireValues.MILLIS_MAX);

  private static final int PAGE_GROUPS = 1_000;

  private final Warnings warnings = new Warnings();

  /** For the library. Use {@link seriatim.client.SeriatimClient#admin}. */
  public Admin(Transport transport) {
    super(transport);
  }

  /** Creates a topic with the default settings, unless it exists. */
  public DeclareTopicResult createTopic(String name) {
    return createTopic(name, new TopicSettings());
  }

  /**
   * Creates a topic. One that exists stays as it is, and the report lists its differences.
   *
   * @throws SeriatimException with {@link ErrorCode#TOPIC_EXISTS} if a difference puts data at
   *     risk, such as a shorter retention
   */
  public DeclareTopicResult createTopic(String name, TopicSettings settings) {
    return declareTopic(name, settings, false);
  }

  /**
   * Creates a topic, or raises its settings in the safe direction. The report says what has
   * changed, and what has stayed.
   */
  public DeclareTopicResult ensureTopic(String name, TopicSettings settings) {
    return declareTopic(name, settings, true);
  }

  private DeclareTopicResult declareTopic(String name, TopicSettings settings, boolean ensure) {
    var request =
        DeclareTopicRequest.newBuilder()
            .setTopic(settings.toWire().setName(WireValues.name(name)))
            .addAllNamed(settings.changed)
            .setEnsure(ensure)
            .build();
    return new DeclareTopicResult(
        transport.call(BrokerGrpc.getDeclareTopicMethod(), request, true));
  }

  /** Creates a subscription with the default settings, unless it exists. */
  public DeclareSubscriptionResult createSubscription(String topic, String subscription) {
    return createSubscription(topic, subscription, new SubscriptionSettings());
  }

  /**
   * Creates a subscription. One that exists only gets the topics of {@code emitsTo} that it lacks,
   * and the report lists its differences.
   *
   * @throws SeriatimException with {@link ErrorCode#SUBSCRIPTION_EXISTS} if a difference puts data
   *     or results at risk, such as other {@code steps}
   */
  public DeclareSubscriptionResult createSubscription(
      String topic, String subscription, SubscriptionSettings settings) {
    return declareSubscription(topic, subscription, settings, false);
  }

  /**
   * Creates a subscription, or raises its settings in the safe direction. The report says what has
   * changed, and what has stayed.
   */
  public DeclareSubscriptionResult ensureSubscription(
      String topic, String subscription, SubscriptionSettings settings) {
    return declareSubscription(topic, subscription, settings, true);
  }

  private DeclareSubscriptionResult declareSubscription(
      String topic, String subscription, SubscriptionSettings settings, boolean ensure) {
    var request =
        DeclareSubscriptionRequest.newBuilder()
            .setSubscription(toWire(topic, subscription, settings))
            .addAllNamed(settings.changed)
            .setEnsure(ensure)
            .build();
    var response = transport.call(SubscriptionsGrpc.getDeclareSubscriptionMethod(), request, true);
    long removed = response.getReport().getRemovedMessages();
    if (removed > 0) {
      warnings.warnOnce(
          "subscription %s of topic %s misses up to %s messages that retention has removed"
              .formatted(subscription, topic, removed));
    }
    return new DeclareSubscriptionResult(response);
  }

  private static CreateSubscriptionRequest toWire(
      String topic, String subscription, SubscriptionSettings settings) {
    var values = settings.toWire();
    Requests.check(values);
    return values.setTopic(WireValues.name(topic)).setName(WireValues.name(subscription)).build();
  }

  /** Changes the settings that are set, and adds partitions. The replicas can't be changed. */
  public AlterTopicResult alterTopic(String name, TopicSettings settings) {
    var values = settings.toWire();
    var request =
        AlterTopicRequest.newBuilder()
            .setName(WireValues.name(name))
            .setPartitions(values.getPartitions());
    for (String setting : settings.changed) {
      if (setting.equals("partitions")) {
        continue;
      }
      var value = (Number) values.getField(values.getDescriptorForType().findFieldByName(setting));
      request.addSettingsBuilder().setName(setting).setValue(value.longValue());
    }
    return new AlterTopicResult(
        transport.call(BrokerGrpc.getAlterTopicMethod(), request.build(), false));
  }

  /**
   * Changes the settings that are set, while workers go on. The start and the steps can't change.
   */
  public AlterSubscriptionResult alterSubscription(
      String topic, String subscription, SubscriptionSettings settings) {
    return alterSubscription(topic, subscription, settings, "", "");
  }

  /** Also stores who asks and why, each up to 256 bytes, in the subscription's list of actions. */
  public AlterSubscriptionResult alterSubscription(
      String topic, String subscription, SubscriptionSettings settings, String who, String why) {
    var request =
        AlterSubscriptionRequest.newBuilder()
            .setSubscription(toWire(topic, subscription, settings))
            .addAllChanged(settings.changed)
            .setWho(WireValues.text(who))
            .setWhy(WireValues.text(why))
            .build();
    return new AlterSubscriptionResult(
        transport.call(SubscriptionsGrpc.getAlterSubscriptionMethod(), request, false));
  }

  /**
   * Cancels a group's messages up to a sequence for this subscription, and returns the number that
   * it has settled. They never start again, store no step, and count no failure. A handler that has
   * one is interrupted, and a waiting call fails with {@link ErrorCode#CANCELLED}. The group's next
   * message can start before that handler has returned.
   */
  public long cancel(String topic, String subscription, String group, long upTo) {
    return cancel(topic, subscription, group, new CancelMessagesOptions().upTo(upTo));
  }

  /**
   * Also takes a route epoch, or cancels all that the group has now. The client does not repeat the
   * latter after an unknown outcome, because a repeat would cancel newer messages too.
   */
  public long cancel(
      String topic, String subscription, String group, CancelMessagesOptions options) {
    var request =
        options
            .toWire()
            .setTopic(WireValues.name(topic))
            .setName(WireValues.name(subscription))
            .setGroup(WireValues.name(group))
            .build();
    var method = SubscriptionsGrpc.getCancelMessagesMethod();
    return transport.call(method, request, !request.getAll()).getCancelled();
  }

  /** Returns the committed state of a group, if it has one. */
  public <S> Optional<S> state(
      String topic, String subscription, String group, Deserializer<S> deserializer) {
    Objects.requireNonNull(deserializer, "deserializer");
    byte[] state = getState(topic, subscription, group).state();
    return state.length == 0 ? Optional.empty() : Optional.of(Values.decode(deserializer, state));
  }

  /** Corrects the state of a group, and keeps the stored fields that its type does not read. */
  public <S> void setState(
      String topic, String subscription, String group, Serializer<? super S> serializer, S state) {
    setState(topic, subscription, group, serializer, state, new SetStateOptions());
  }

  /**
   * Corrects the state of a group. Give the head's sequence if the new state derives from the old.
   * A JSON state keeps the stored fields that the serde does not read. If the serde can't read the
   * stored state, the call stores exactly this value.
   */
  public <S> void setState(
      String topic,
      String subscription,
      String group,
      Serializer<? super S> serializer,
      S state,
      SetStateOptions options) {
    ByteString written = Values.encode(serializer, state);
    StateCodec codec = StateCodec.of(serializer);
    if (codec != null && StateCodec.mayBeJson(written)) {
      ByteString stored = intactState(topic, subscription, group);
      Object value = StateCodec.mayBeJson(stored) ? codec.read(stored) : null;
      if (value != null) {
        written = codec.merge(stored, codec.rewrite(value), written, transport::merge);
      }
    }
    setState(topic, subscription, group, written.toByteArray(), options);
  }

  /** A correction also repairs a damaged state, so that counts as none. */
  private ByteString intactState(String topic, String subscription, String group) {
    try {
      return ByteString.copyFrom(getState(topic, subscription, group).state());
    } catch (SeriatimException error) {
      if (error.errorCode() != ErrorCode.RECORDS_DAMAGED) {
        throw error;
      }
      return ByteString.EMPTY;
    }
  }

  /**
   * Returns the states of the groups that begin with the prefix, over all pages. The list has no
   * order, and is no snapshot. If groups move meanwhile, it fails with {@link
   * ErrorCode#READ_RESET}: drop what you have, and begin again.
   */
  public <S> Stream<StateEntry<S>> states(
      String topic, String subscription, String prefix, Deserializer<S> deserializer) {
    Objects.requireNonNull(deserializer, "deserializer");
    return Pages.stream(
            cursor ->
                listStates(
                    topic, subscription, new ListStatesOptions().prefix(prefix).cursor(cursor)),
            ListStatesResult::states,
            ListStatesResult::nextCursor)
        .map(listed -> new StateEntry<>(listed, deserializer));
  }

  /** Returns the groups of a topic that begin with the prefix, in no order. Close the stream. */
  public Stream<Route> groups(String topic, String prefix) {
    return listRoutes(topic, new ListRoutesOptions().prefix(prefix))
        .flatMap(page -> page.routes().stream());
  }

  /** Returns all parked groups, in no order. */
  public List<ParkedGroup> parkedGroups(String topic, String subscription) {
    try (Stream<ListParkedGroupsResult> pages = listParkedGroups(topic, subscription)) {
      return pages.flatMap(page -> page.groups().stream()).toList();
    }
  }

  /**
   * Returns the groups that are parked, paused, postponed, blocked or retrying, by name, over all
   * pages. {@link WaitingGroup#kind} tells them apart.
   */
  public Stream<WaitingGroup> waitingGroups(String topic, String subscription) {
    return allPages(topic, subscription, new ListWaitingGroupsOptions());
  }

  /** Returns those waiting groups whose head has failed, and gets another attempt. */
  public Stream<WaitingGroup> retryingGroups(String topic, String subscription) {
    return allPages(topic, subscription, new ListWaitingGroupsOptions().kind(WaitKind.RETRYING));
  }

  private Stream<WaitingGroup> allPages(
      String topic, String subscription, ListWaitingGroupsOptions options) {
    return Pages.stream(
        after ->
            listWaitingGroups(topic, subscription, options.after(after).limit(PAGE_GROUPS))
                .groups(),
        page -> page,
        page -> page.size() < PAGE_GROUPS ? "" : page.get(page.size() - 1).group());
  }
}
