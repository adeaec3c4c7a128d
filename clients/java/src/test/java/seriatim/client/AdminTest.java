package seriatim.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static seriatim.client.FakeNode.async;
import static seriatim.client.FakeNode.failure;

import com.google.protobuf.ByteString;
import io.grpc.ConnectivityState;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import seriatim.client.admin.Admin;
import seriatim.client.admin.GroupResolution;
import seriatim.client.admin.GroupState;
import seriatim.client.admin.SubscriptionSettings;
import seriatim.client.admin.TopicSettings;
import seriatim.client.admin.WaitKind;
import seriatim.client.serde.JsonSerde;
import seriatim.proto.v1.AlterSubscriptionResponse;
import seriatim.proto.v1.BrokerGrpc;
import seriatim.proto.v1.ExplainGroupResponse;
import seriatim.proto.v1.ListParkedGroupsResponse;
import seriatim.proto.v1.ListStatesResponse;
import seriatim.proto.v1.ResolveGroupResponse;
import seriatim.proto.v1.SubscriptionsGrpc;

class AdminTest extends WithFakeNode {
  @Test
  void keepsTheReleasedKindsOfWaitingForASwitchWithoutDefault() {
    assertEquals(
        "[UNSPECIFIED, PARKED, PAUSED, POSTPONED, BLOCKED, UNRECOGNIZED]",
        List.of(WaitKind.values()).toString());
  }

  @Test
  void refusesALoneSurrogate() {
    assertEquals("INVALID_ARGUMENT", refusal(() -> client.admin().deleteGroup("t", "a\ud800")));
  }

  @Test
  void repeatsAChangeOnlyIfItWasNotApplied() throws Exception {
    var resolved = async(() -> client.admin().resolveGroup("t", "s", "g", GroupResolution.SKIP));
    node.next(SubscriptionsGrpc.getResolveGroupMethod()).refuse("NO_LEADER");
    node.next(SubscriptionsGrpc.getResolveGroupMethod()).loseAnswer();
    assertEquals("PEER_UNREACHABLE UNKNOWN", failure(resolved));
  }

  @Test
  void takesAChangeToTheNextEndpointIfTheFirstHasNoNode() throws Exception {
    var stopping = new FakeNode();
    try (var both =
        SeriatimClient.builder(stopping.endpoint(), node.endpoint())
            .beginAtFirstEndpoint()
            .build()) {
      both.admin().listTopics();
      Link link = both.connections.shared();
      stopping.close();
      while (link.channel.getState(false) == ConnectivityState.READY) {
        Thread.yield();
      }
      var resolved = async(() -> both.admin().resolveGroup("t", "s", "g", GroupResolution.SKIP));
      node.next(SubscriptionsGrpc.getResolveGroupMethod())
          .reply(ResolveGroupResponse.newBuilder().setSettledMessages(1).build());
      assertEquals(1, resolved.get().settledMessages());
    }
  }

  @Test
  void repeatsAQuestionAndConvertsItsAnswer() throws Exception {
    var explained = async(() -> client.admin().explainGroup("t", "s", "g"));
    node.next(SubscriptionsGrpc.getExplainGroupMethod()).loseAnswer();
    node.next(SubscriptionsGrpc.getExplainGroupMethod())
        .reply(ExplainGroupResponse.newBuilder().setStateValue(99).setSinceMs(5).build());
    assertEquals(GroupState.UNRECOGNIZED, explained.get().state());
    assertEquals(Optional.of(Instant.ofEpochMilli(5)), explained.get().since());
    assertEquals(Optional.empty(), explained.get().until());
    assertEquals(Optional.empty(), explained.get().steps());
  }

  @Test
  void altersOnlyTheSettingsThatAreSet() throws Exception {
    async(
        () ->
            client
                .admin()
                .alterTopic(
                    "t",
                    new TopicSettings()
                        .partitions(9)
                        .retention(Duration.ofSeconds(1, 1))
                        .holdTimers(false)));
    var request = node.next(BrokerGrpc.getAlterTopicMethod()).request();
    assertEquals(9, request.getPartitions());
    assertEquals(
        List.of("retention_ms=1001", "hold_timers=0"),
        request.getSettingsList().stream()
            .map(one -> one.getName() + "=" + one.getValue())
            .toList());
    assertEquals(
        "INVALID_ARGUMENT", refusal(() -> new TopicSettings().retention(Duration.ofDays(-1))));
    assertEquals(
        "INVALID_ARGUMENT", refusal(() -> new TopicSettings().retention(Duration.ofMillis(30))));
    assertEquals(
        "INVALID_ARGUMENT", refusal(() -> new TopicSettings().groupTtl(Duration.ofNanos(30))));
  }

  @Test
  void takesForeverToTheNodeAndBack() throws Exception {
    for (Duration limit : List.of(Admin.FOREVER, ChronoUnit.FOREVER.getDuration())) {
      var settings = new SubscriptionSettings().retryFor(limit);
      var altered = async(() -> client.admin().alterSubscription("t", "s", settings));
      var call = node.next(SubscriptionsGrpc.getAlterSubscriptionMethod());
      long sent = call.request().getSubscription().getRetryForMs();
      assertEquals((1L << 53) - 1, sent);
      var response = AlterSubscriptionResponse.newBuilder();
      response.getSubscriptionBuilder().setRetryForMs(sent);
      call.reply(response.build());
      assertEquals(Admin.FOREVER, altered.get().subscription().retryFor());
    }
  }

  @Test
  void listsStatesPastAnEmptyPageAndAnUnreadableState() throws Exception {
    var listed =
        async(() -> client.admin().states("t", "s", "", JsonSerde.of(Integer.class)).toList());
    node.next(SubscriptionsGrpc.getListStatesMethod())
        .reply(ListStatesResponse.newBuilder().setNextCursor("more").build());
    var second = node.next(SubscriptionsGrpc.getListStatesMethod());
    assertEquals("more", second.request().getCursor());
    var page = ListStatesResponse.newBuilder();
    page.addStatesBuilder().setGroup("a").setCode("RECORDS_DAMAGED");
    page.addStatesBuilder().setGroup("b").setState(ByteString.copyFromUtf8("7"));
    second.reply(page.build());
    assertEquals("RECORDS_DAMAGED", refusal(listed.get().get(0)::state));
    assertEquals(7, listed.get().get(1).state());
  }

  @Test
  void doesNotPassOffABrokenListAsComplete() throws Exception {
    var parked = async(() -> client.admin().parkedGroups("t", "s"));
    node.next(SubscriptionsGrpc.getListParkedGroupsMethod()).refuse("NO_LEADER");
    var second = node.next(SubscriptionsGrpc.getListParkedGroupsMethod());
    second.answer().onNext(ListParkedGroupsResponse.getDefaultInstance());
    second.loseAnswer();
    assertEquals("PEER_UNREACHABLE NOT_APPLIED", failure(parked));
  }
}
