package seriatim.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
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
import org.junit.jupiter.api.function.Executable;
import seriatim.client.admin.Admin;
import seriatim.client.admin.CancelTimerOptions;
import seriatim.client.admin.GetOverviewOptions;
import seriatim.client.admin.GroupResolution;
import seriatim.client.admin.GroupState;
import seriatim.client.admin.ListRoutesOptions;
import seriatim.client.admin.ResolveGroupOptions;
import seriatim.client.admin.SubscriptionSettings;
import seriatim.client.admin.SubscriptionStart;
import seriatim.client.admin.TopicSettings;
import seriatim.client.admin.WaitKind;
import seriatim.client.serde.JsonSerde;
import seriatim.proto.v1.AlterSubscriptionResponse;
import seriatim.proto.v1.BrokerGrpc;
import seriatim.proto.v1.DeclareSubscriptionResponse;
import seriatim.proto.v1.DeclareTopicResponse;
import seriatim.proto.v1.ExplainGroupResponse;
import seriatim.proto.v1.ListParkedGroupsResponse;
import seriatim.proto.v1.ListStatesResponse;
import seriatim.proto.v1.ListWaitingGroupsResponse;
import seriatim.proto.v1.ResolveGroupResponse;
import seriatim.proto.v1.SubscriptionsGrpc;

class AdminTest extends WithFakeNode {
  @Test
  void declaresATopicWithTheSettingsThatAreSetAndGivesTheReport() throws Exception {
    var settings = new TopicSettings().retention(Duration.ZERO);
    var created = async(() -> client.admin().createTopic("t", settings));
    var create = node.next(BrokerGrpc.getDeclareTopicMethod());
    assertEquals(List.of("retention_ms"), create.request().getNamedList());
    assertFalse(create.request().getEnsure());
    create.refuse("TOPIC_EXISTS");
    assertEquals("TOPIC_EXISTS NOT_APPLIED", failure(created));

    var ensured = async(() -> client.admin().ensureTopic("t", settings));
    node.next(BrokerGrpc.getDeclareTopicMethod()).loseAnswer();
    var ensure = node.next(BrokerGrpc.getDeclareTopicMethod());
    assertTrue(ensure.request().getEnsure());
    var response = DeclareTopicResponse.newBuilder();
    response.getReportBuilder().addChangedBuilder().setSetting("retention_ms").setFound("1h");
    ensure.reply(response.build());
    assertEquals("1h", ensured.get().report().changed().get(0).found());
  }

  @Test
  void declaresASubscription() throws Exception {
    async(() -> client.admin().createSubscription("t", "s"));
    assertFalse(node.next(SubscriptionsGrpc.getDeclareSubscriptionMethod()).request().getEnsure());
    async(
        () -> client.admin().ensureSubscription("t", "s", new SubscriptionSettings().steps(false)));
    var request = node.next(SubscriptionsGrpc.getDeclareSubscriptionMethod()).request();
    assertTrue(request.getEnsure());
    assertEquals(List.of("steps"), request.getNamedList());
    assertEquals("s", request.getSubscription().getName());
  }

  @Test
  void warnsThatRetentionHasRemovedMessagesOfANewSubscription() throws Exception {
    try (var warnings = new LoggedWarnings()) {
      var created = async(() -> client.admin().createSubscription("t", "s"));
      var response = DeclareSubscriptionResponse.newBuilder();
      response.getReportBuilder().setRemovedMessages(7);
      node.next(SubscriptionsGrpc.getDeclareSubscriptionMethod()).reply(response.build());
      assertEquals(7, created.get().report().removedMessages());
      assertEquals(1, warnings.with("subscription s of topic t misses up to 7 messages").size());
    }
  }

  @Test
  void listsAndResolvesRetryingGroupsWithoutAnOption() throws Exception {
    var listed = async(() -> client.admin().waitingGroups("t", "s").toList());
    var list = node.next(SubscriptionsGrpc.getListWaitingGroupsMethod());
    assertTrue(list.request().getWithRetrying());
    var page = ListWaitingGroupsResponse.newBuilder();
    page.addGroupsBuilder().setKind(seriatim.proto.v1.WaitKind.WAIT_KIND_RETRYING);
    list.reply(page.build());
    assertEquals(WaitKind.RETRYING, listed.get().get(0).kind());
    async(() -> client.admin().resolveGroup("t", "s", "g", GroupResolution.RETRY));
    assertTrue(node.next(SubscriptionsGrpc.getResolveGroupMethod()).request().getWithRetrying());
  }

  @Test
  void listsTheRoutesOfAllPartitionsUnlessOneIsNamed() throws Exception {
    async(() -> client.admin().listRoutes("t").toList());
    assertTrue(node.next(BrokerGrpc.getListRoutesMethod()).request().getAnyPartition());
    async(() -> client.admin().listRoutes("t", new ListRoutesOptions().partition(0)).toList());
    assertFalse(node.next(BrokerGrpc.getListRoutesMethod()).request().getAnyPartition());
  }

  @Test
  void refusesOptionsThatContradictEachOther() {
    Admin admin = client.admin();
    var replacing = new ResolveGroupOptions().replacement(Message.of(""));
    List<Executable> calls =
        List.of(
            () -> admin.createSubscription("t", "s", new SubscriptionSettings().startOffset(5)),
            () ->
                admin.createSubscription(
                    "t", "s", new SubscriptionSettings().startTime(Instant.now())),
            () -> admin.resetSubscription("t", "s", SubscriptionStart.TIME),
            () -> admin.resolveGroup("t", "s", "g", GroupResolution.SKIP, replacing),
            () -> admin.startRepair("t", "s", "all", GroupResolution.REPLACE),
            () -> admin.cancelTimer("t", "g", "n", new CancelTimerOptions().subscription("s")),
            () -> admin.getOverview(new GetOverviewOptions().name("s")));
    calls.forEach(call -> assertEquals("INVALID_ARGUMENT", refusal(call)));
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
  void namesAFalseAZeroAndAnExpiry() throws Exception {
    var settings = new SubscriptionSettings().retainUnread(false).retryFor(Duration.ZERO);
    settings.expireAfter(Duration.ofMinutes(1));
    async(() -> client.admin().createSubscription("t", "s", settings));
    var request = node.next(SubscriptionsGrpc.getDeclareSubscriptionMethod()).request();
    var named = List.of("retain_unread", "retry_for_ms", "expire_after_ms");
    assertEquals(named, request.getNamedList());
    assertEquals(60_000, request.getSubscription().getExpireAfterMs());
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
