package seriatim.driver;

import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import seriatim.client.GroupPosition;
import seriatim.client.MessageReader;
import seriatim.client.ReadFrom;
import seriatim.client.SeriatimClient;
import seriatim.client.admin.Admin;
import seriatim.client.admin.ExplainGroupResult;
import seriatim.client.admin.GroupResolution;
import seriatim.client.admin.ListSubscriptionsOptions;
import seriatim.client.admin.ParkedGroup;
import seriatim.client.admin.SubscriptionInfo;
import seriatim.client.admin.SubscriptionSettings;
import seriatim.client.admin.TopicInfo;
import seriatim.client.admin.TopicSettings;
import seriatim.client.admin.WaitingGroup;
import seriatim.client.serde.Serde;

/** The commands that block: admin calls and reads. */
final class Queries {
  private Queries() {}

  static Map<String, ?> admin(Admin admin, Command command) {
    String topic = command.topic();
    String subscription = command.subscription();
    String group = command.group();
    return switch (command.op()) {
      case "listTopics" ->
          Map.of("names", admin.listTopics().topics().stream().map(TopicInfo::name).toList());
      case "describeTopic" -> Map.of("count", admin.describeTopic(topic).topic().partitions());
      case "listSubscriptions" ->
          Map.of(
              "names",
              admin
                  .listSubscriptions(new ListSubscriptionsOptions().topic(topic))
                  .subscriptions()
                  .stream()
                  .map(SubscriptionInfo::name)
                  .toList());
      case "listParked" ->
          Map.of(
              "names",
              admin.parkedGroups(topic, subscription).stream().map(ParkedGroup::group).toList());
      case "listWaiting" ->
          Map.of(
              "names", admin.waitingGroups(topic, subscription).map(WaitingGroup::group).toList());
      case "describeSubscription" -> {
        Duration limit = admin.describeSubscription(topic, subscription).subscription().retryFor();
        yield Map.of("retryFor", limit.equals(Admin.FOREVER) ? "forever" : limit.toMillis());
      }
      case "explain" -> {
        ExplainGroupResult explained = admin.explainGroup(topic, subscription, group);
        yield Map.of(
            "why", explained.why(), "state", explained.state().name().toLowerCase(Locale.ROOT));
      }
      case "rewind" ->
          Map.of(
              "count",
              admin.rewindGroup(topic, subscription, group, command.sequence()).repeatedMessages());
      case "cancel" -> Map.of("count", admin.cancel(topic, subscription, group, command.upTo()));
      case "state" ->
          Map.of("state", admin.state(topic, subscription, group, command.serde()).orElse(""));
      case "listStates" ->
          Map.of(
              "states",
              admin
                  .states(topic, subscription, command.prefix(), Serde.string())
                  .map(entry -> Map.of("group", entry.group(), "state", entry.state()))
                  .toList());
      default -> change(admin, command);
    };
  }

  static Map<String, ?> read(SeriatimClient client, Command command) {
    MessageReader.Builder settings = client.reader(command.topic()).from(start(command));
    if (command.group() != null) {
      settings.group(command.group());
    }
    if (command.follow() == null) {
      settings.untilEnd();
    }
    if (command.resets()) {
      settings.onReset(
          reset ->
              Lines.write(Map.of("event", "reset", "id", command.id(), "reason", reset.reason())));
    }
    if (command.resets() && command.group() != null) {
      settings.onRemoved(count -> {});
    }
    try (MessageReader reader = settings.open()) {
      reader.stream()
          .limit(Objects.requireNonNullElse(command.follow(), Long.MAX_VALUE))
          .forEach(
              message ->
                  Lines.write(
                      Map.of(
                          "event",
                          "message",
                          "id",
                          command.id(),
                          "group",
                          message.group(),
                          "value",
                          message.text(),
                          "sequence",
                          message.sequence(),
                          "routeEpoch",
                          message.routeEpoch(),
                          "position",
                          reader.position().orElseThrow(),
                          "messageId",
                          message.messageId(command.topic()))));
    }
    return Map.of();
  }

  private static ReadFrom start(Command command) {
    if (command.position() != null) {
      return ReadFrom.position(command.position());
    }
    if (command.from() != null) {
      return ReadFrom.latest();
    }
    if (command.fromMs() != null) {
      return ReadFrom.time(Instant.ofEpochMilli(command.fromMs()));
    }
    if (command.after() != null) {
      return ReadFrom.after(
          new GroupPosition(command.after().routeEpoch(), command.after().sequence()));
    }
    return command.last() == null ? ReadFrom.earliest() : ReadFrom.last(command.last());
  }

  private static TopicSettings topicSettings(Command command) {
    var settings = new TopicSettings();
    if (command.partitions() > 0) {
      settings.partitions(command.partitions());
    }
    if (command.retentionMs() != null) {
      settings.retention(Duration.ofMillis(command.retentionMs()));
    }
    return settings;
  }

  private static SubscriptionSettings settings(Command command) {
    var settings = new SubscriptionSettings();
    String limit = command.retryFor();
    if (limit != null) {
      settings.retryFor(
          limit.equals("forever") ? Admin.FOREVER : Duration.ofMillis(Long.parseLong(limit)));
    }
    return settings;
  }

  private static Map<String, ?> change(Admin admin, Command command) {
    String topic = command.topic();
    switch (command.op()) {
      case "createTopic" -> admin.createTopic(topic, topicSettings(command));
      case "deleteTopic" -> admin.deleteTopic(topic);
      case "createSubscription" ->
          admin.createSubscription(topic, command.subscription(), settings(command));
      case "alterSubscription" ->
          admin.alterSubscription(topic, command.subscription(), settings(command));
      case "deleteSubscription" -> admin.deleteSubscription(topic, command.subscription());
      case "deleteGroup" -> admin.deleteGroup(topic, command.group());
      case "resolve" ->
          admin.resolveGroup(
              topic,
              command.subscription(),
              command.group(),
              GroupResolution.valueOf(command.resolution().toUpperCase(Locale.ROOT)));
      default -> throw new IllegalArgumentException("unknown command " + command.op());
    }
    return Map.of();
  }
}
