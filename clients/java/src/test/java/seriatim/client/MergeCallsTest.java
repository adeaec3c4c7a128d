package seriatim.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import seriatim.client.internal.JsonSyntax;
import seriatim.client.serde.JsonSerde;
import seriatim.client.serde.Serde;
import seriatim.proto.v1.MergeStatesRequest;
import seriatim.proto.v1.MergeStatesResponse;
import seriatim.proto.v1.SetStateResponse;
import seriatim.proto.v1.StateMerge;
import seriatim.proto.v1.SubscriptionsGrpc;
import seriatim.proto.v1.TaskOutcome;
import seriatim.proto.v1.TaskResult;
import seriatim.proto.v1.WorkResponse;

class MergeCallsTest extends WithFakeNode {
  record Count(int n) {}

  private static final Serde<Count> COUNT = JsonSerde.of(Count.class);

  @Test
  void makesNoCallForAStateThatTheTypeWritesAsItIs() throws Exception {
    TaskResult result = startStep("{'n':1}").next().getResults(0);
    assertEquals(json("{'n':2}"), result.getEffects().getState());
    assertEquals(List.of(), List.copyOf(node.calls));
  }

  @Test
  void postponesAStepWhoseNodeLacksTheCall() throws Exception {
    try (var warnings = new LoggedWarnings()) {
      FakeNode.Work work = startStep("{'n':1,'x':2}");
      nextCall().answer().onError(Status.UNIMPLEMENTED.asException());
      TaskResult result = work.next().getResults(0);
      assertEquals(TaskOutcome.TASK_OUTCOME_POSTPONED, result.getOutcome());
      assertEquals(1_000, result.getPostponeMs());
      assertTrue(result.getKeepsFailures());
      assertFalse(result.hasEffects());
      assertTrue(
          result.getReason().matches("UNSUPPORTED: .*upgrade the nodes.*"), result.getReason());
      assertEquals(1, warnings.with("UNSUPPORTED").size());
    }
  }

  @Test
  void repeatsACallWhoseAnswerIsLost() throws Exception {
    FakeNode.Work work = startStep("{'n':1,'x':2}");
    nextCall().loseAnswer();
    echo(nextCall());
    assertEquals(TaskOutcome.TASK_OUTCOME_DONE, work.next().getResults(0).getOutcome());
  }

  @Test
  void endsTheWaitWhenTheTaskIsLost() throws Exception {
    FakeNode.Work work = startStep("{'n':1,'x':2}");
    nextCall();
    work.responses().onNext(WorkResponse.newBuilder().addLostTasks(1).build());
    assertTrue(work.next().getResults(0).getReason().startsWith("CANCELLED"));
  }

  @Test
  void sharesCallsWithinTheLimitsOfARequest() throws Exception {
    assertEquals(List.of(1, 256, 3), sizesOfCalls(260, 10));
    assertEquals(List.of(1, 8, 2), sizesOfCalls(11, 60_000));
  }

  @Test
  void correctsADamagedStateButNoneThatItMayNotRead() throws Exception {
    var refused = FakeNode.async(this::correct);
    node.next(SubscriptionsGrpc.getGetStateMethod()).refuse("PERMISSION_DENIED");
    assertEquals("PERMISSION_DENIED NOT_APPLIED", FakeNode.failure(refused));

    var repaired = FakeNode.async(this::correct);
    node.next(SubscriptionsGrpc.getGetStateMethod()).refuse("RECORDS_DAMAGED");
    var write = node.next(SubscriptionsGrpc.getSetStateMethod());
    assertEquals(json("{'n':2}"), write.request().getState());
    write.reply(SetStateResponse.getDefaultInstance());
    repaired.get();
  }

  @Test
  void tellsJsonFromOtherFormats() {
    for (String text :
        List.of(
            "{}",
            " [ ]\n",
            "{'a':[1,-2.5e3,null,{'\\'}':'é'}],'b':true}",
            "[" + "'a\\n',".repeat(9_000) + "1]")) {
      assertTrue(JsonSyntax.isContainer(json(text)), text);
    }
    for (String text :
        List.of(
            "", "7", "'a'", "{a:1}", "{'a':}", "{1:2}", "[1,]", "[1 2]", "[{]}", "[[]", "[]]",
            "{}{}", "\n{\1}")) {
      assertFalse(JsonSyntax.isContainer(json(text)), text);
    }
  }

  private List<Integer> sizesOfCalls(int merges, int bytes) throws Exception {
    var results = new ConcurrentHashMap<ByteString, ByteString>();
    var threads = new ArrayList<Thread>();
    var sizes = new ArrayList<Integer>();
    FakeNode.Call<MergeStatesRequest, MergeStatesResponse> first = null;
    for (int at = 0; at < merges; at++) {
      ByteString state = json(at + " ".repeat(bytes));
      var merge = StateMerge.newBuilder().setState(state).build();
      threads.add(
          FakeNode.startUntilBlocked(
              () -> results.put(state, client.transport.merge(merge).getState())));
      if (first == null) {
        first = nextCall();
      }
    }
    sizes.add(echo(first));
    for (int left = merges - 1; left > 0; left -= sizes.get(sizes.size() - 1)) {
      sizes.add(echo(nextCall()));
    }
    for (Thread thread : threads) {
      thread.join();
    }
    assertEquals(merges, results.size());
    results.forEach((state, result) -> assertEquals(state, result));
    return sizes;
  }

  private boolean correct() {
    client.admin().setState("t", "s", "g", COUNT, new Count(2));
    return true;
  }

  private FakeNode.Work startStep(String stored) throws InterruptedException {
    client
        .worker("t", "s")
        .start(task -> task.setState(COUNT, new Count(task.state(COUNT).orElseThrow().n + 1)));
    FakeNode.Work work = node.nextStream();
    work.give(FakeNode.task(1, "g", 1).setCanPark(true).setState(json(stored)));
    return work;
  }

  private FakeNode.Call<MergeStatesRequest, MergeStatesResponse> nextCall()
      throws InterruptedException {
    return node.next(SubscriptionsGrpc.getMergeStatesMethod());
  }

  /** Gives each merge its own state, and returns their number. */
  private static int echo(FakeNode.Call<MergeStatesRequest, MergeStatesResponse> call) {
    var response = MergeStatesResponse.newBuilder();
    call.request()
        .getMergesList()
        .forEach(merge -> response.addResultsBuilder().setState(merge.getState()).setLast(true));
    call.reply(response.build());
    return response.getResultsCount();
  }

  private static ByteString json(String text) {
    return ByteString.copyFromUtf8(text.replace("'", "\""));
  }
}
