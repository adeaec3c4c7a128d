package seriatim.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonAnyGetter;
import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeInfo.As;
import com.fasterxml.jackson.annotation.JsonTypeInfo.Id;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.google.protobuf.ByteString;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import seriatim.client.serde.JsonSerde;
import seriatim.client.serde.Serde;
import seriatim.proto.v1.GetStateResponse;
import seriatim.proto.v1.SetStateResponse;
import seriatim.proto.v1.SubscriptionsGrpc;
import seriatim.proto.v1.TaskResult;

class UnknownFieldsTest extends WithFakeNode {
  record Count(int n) {}

  record Node(
      int n, @JsonInclude(JsonInclude.Include.NON_NULL) Node next, Map<String, Node> named) {}

  record Box<T>(T v) {}

  @JsonTypeInfo(use = Id.NAME, property = "type")
  @JsonSubTypes({
    @JsonSubTypes.Type(value = Card.class, name = "card"),
    @JsonSubTypes.Type(value = Cash.class, name = "cash")
  })
  sealed interface Payment {}

  record Card(int n) implements Payment {}

  record Cash(int coins) implements Payment {}

  record Wrapped(@JsonTypeInfo(use = Id.NAME, include = As.WRAPPER_OBJECT) Payment v) {}

  record External(
      @JsonTypeInfo(use = Id.NAME, include = As.EXTERNAL_PROPERTY, property = "kind") Payment v) {}

  record Deduced(@JsonTypeInfo(use = Id.DEDUCTION) Payment v) {}

  record Delegate(@JsonValue Count count) {
    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    Delegate {}
  }

  record Aliased(@JsonAlias("old") Count now) {}

  record Account(int totalCents) {}

  static class Base {
    public int n;
  }

  @JsonIgnoreProperties(value = "retired", ignoreUnknown = true)
  static final class Bean extends Base {
    @JsonIgnore public String secret;

    @JsonUnwrapped(prefix = "in_")
    public Base inner;

    @JsonProperty
    @JsonInclude(JsonInclude.Include.NON_NULL)
    String getComputed() {
      return null;
    }
  }

  static final class Open {
    @JsonAnySetter @JsonAnyGetter public Map<String, Object> rest = new HashMap<>();
  }

  @JsonDeserialize(builder = Built.Builder.class)
  static final class Built {
    public Count count;

    static final class Builder {
      private final Built built = new Built();

      Builder withCount(Count count) {
        built.count = count;
        return this;
      }

      Built build() {
        return built;
      }
    }
  }

  private static final Serde<Count> COUNT = JsonSerde.keepUnknownFields(Count.class);
  private static final List<String> UNKNOWN =
      List.of("null", "-0.0", "1.10", "1e400", "123456789012345678901", "'é'", "[{'n':1}]", "{}");

  private final LoggedWarnings warnings = new LoggedWarnings();
  private volatile Worker.Handler handler;
  private FakeNode.Work work;
  private long tasks;

  @AfterEach
  void stopCollecting() {
    warnings.close();
  }

  @Test
  void followsAMapKeyThatIsSpelledAnew() throws Exception {
    var type = new TypeReference<Map<Instant, Count>>() {};
    var keeping = JsonSerde.keepUnknownFields(type);
    String stored = "{'2024-01-01T00:00:00.000Z':{'n':1,'x':2}}";
    assertEquals("{'2024-01-01T00:00:00Z':{'n':1,'x':2}}", pass(keeping, stored));
    assertEquals(
        "{'1970-01-01T00:00:00Z':{'n':1}}",
        step(stored, task -> task.setState(keeping, Map.of(Instant.EPOCH, new Count(1)))));
    assertEquals(List.of(), warnings.with("drops"));
    assertEquals("{'2024-01-01T00:00:00Z':{'n':1}}", pass(JsonSerde.of(type), stored));
    assertEquals(1, warnings.with("$.*.x").size());
  }

  @Test
  void warnsOfAFieldThatAWrapperOfTheSerdeDrops() throws Exception {
    Serde<Count> framed =
        Serde.of(COUNT, bytes -> COUNT.deserialize(Arrays.copyOfRange(bytes, 1, bytes.length)));
    assertEquals("{'n':1}", pass(framed, "#{'n':1}"));
    step("#{'n':1,'x':2}", task -> task.replaceState(framed, task.state(framed).orElseThrow()));
    assertEquals(List.of(), warnings.with("drops"));
    assertEquals("{'n':1}", pass(framed, "#{'n':1,'x':2}"));
    assertEquals(1, warnings.with("$.x").size());
  }

  @Test
  void keepsThoseOfTheLastSpellingOfAKey() throws Exception {
    var serde = JsonSerde.keepUnknownFields(new TypeReference<Map<Integer, Count>>() {});
    assertEquals("{'1':{'n':2,'y':2}}", pass(serde, "{'1':{'n':1,'x':1},'01':{'n':2,'y':2}}"));
    assertEquals(1, warnings.with("$.*.x").size());
  }

  @Test
  void warnsOnceOfAFieldThatACorrectionDrops() throws Exception {
    for (String stored : List.of("{'n':'bad','x':1}", "{'x':2}", "{'y':", "", "refused")) {
      var corrected =
          FakeNode.async(
              () -> {
                client.admin().setState("t", "s", "g", COUNT, new Count(2));
                return "done";
              });
      var read = node.next(SubscriptionsGrpc.getGetStateMethod());
      if (stored.equals("refused")) {
        read.refuse("PERMISSION_DENIED");
      } else {
        read.reply(
            GetStateResponse.newBuilder()
                .setState(ByteString.copyFromUtf8(stored.replace("'", "\"")))
                .build());
      }
      var write = node.next(SubscriptionsGrpc.getSetStateMethod());
      assertEquals("{\"n\":2}", write.request().getState().toStringUtf8());
      write.reply(SetStateResponse.getDefaultInstance());
      corrected.get();
    }
    assertEquals(1, warnings.with("Admin.setState").size());
    assertEquals(1, warnings.with("$.x").size());
  }

  @Test
  void keepsThemInEachKindOfType() throws Exception {
    assertKept(Count.class, "{'n':1,'x':2}");
    assertKept(Base.class, "{'n':1,'x':2}");
    assertKept(Built.class, "{'count':{'n':1,'x':2},'y':3}");
    assertKept(Delegate.class, "{'n':1,'x':2}");
    assertKept(Payment.class, "{'type':'card','n':1,'coins':2}");
    assertKept(Wrapped.class, "{'v':{'card':{'n':1,'x':2}}}");
    assertKept(External.class, "{'v':{'n':1,'x':2},'kind':'card'}");
    assertKept(Deduced.class, "{'v':{'n':1,'x':2}}");
    var generic =
        JsonSerde.keepUnknownFields(new TypeReference<Box<Map<Long, Optional<Payment>>>>() {});
    assertEquals(
        "{'v':{'7':{'type':'card','n':1,'x':2}}}",
        pass(generic, "{'v':{'7':{'x':2,'n':1,'type':'card'}}}"));
    var mapper =
        JsonSerde.newMapper().setPropertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE);
    assertEquals(
        "{'total_cents':1,'x':2}",
        pass(JsonSerde.keepUnknownFields(Account.class, mapper), "{'x':2,'total_cents':1}"));
    assertEquals(List.of(), warnings.with("field"));
  }

  @Test
  void bringsNothingBackThatTheTypeDeclares() throws Exception {
    assertEquals(
        "{'now':{'n':1,'x':2}}",
        pass(JsonSerde.keepUnknownFields(Aliased.class), "{'old':{'n':1,'x':2}}"));
    var beans = JsonSerde.keepUnknownFields(Bean.class);
    assertEquals(
        "{'n':0,'x':2}",
        step(
            "{'n':1,'in_n':1,'secret':'s','retired':1,'computed':'c','x':2}",
            task -> task.setState(beans, new Bean())));
    assertEquals(
        "{}",
        step(
            "{'x':2}", task -> task.setState(JsonSerde.keepUnknownFields(Open.class), new Open())));
  }

  @Test
  void keepsNothingForAnotherType() throws Exception {
    var payments = JsonSerde.keepUnknownFields(Payment.class);
    assertEquals(
        "{'type':'cash','coins':1}",
        step("{'type':'card','n':1,'x':2}", task -> task.setState(payments, new Cash(1))));
    var accounts = JsonSerde.keepUnknownFields(Account.class);
    assertEquals(
        "{'totalCents':1}",
        step(
            "{'n':1,'x':2}",
            task -> task.setState(accounts, new Account(task.state(COUNT).orElseThrow().n))));
    assertEquals(1, warnings.with("field").size());
    assertEquals(1, warnings.with("$.x").size());
  }

  @Test
  void keepsThemOverSeveralSetsButNotOverAClearOrAReplace() throws Exception {
    Map<Worker.Handler, String> results =
        Map.of(
            task -> task.setState(COUNT, new Count(2)),
            "{'n':3,'x':2}",
            task -> task.replaceState(COUNT, new Count(2)),
            "{'n':3}",
            Task::clearState,
            "{'n':3}");
    for (var first : results.keySet()) {
      assertEquals(
          results.get(first),
          step(
              "{'n':1,'x':2}",
              task -> {
                first.handle(task);
                task.setState(COUNT, new Count(3));
              }));
    }
    assertEquals(List.of(), warnings.with("field"));
  }

  @Test
  void keepsOneThatHasThePlaceOfADeclaredField() throws Exception {
    assertEquals("{'n':3,'x':2}", step("{'x':2}", task -> task.setState(COUNT, new Count(3))));
  }

  @Test
  void overwritesAStateThatItCannotRead() throws Exception {
    for (String stored : List.of("text", " ", "[1]", "7", "{'x':", "null")) {
      assertEquals("{'n':3}", step(stored, task -> task.setState(COUNT, new Count(3))));
    }
  }

  @Test
  void warnsOnceWithoutTheOptionAndNamesNoData() throws Exception {
    for (int i = 0; i < 2; i++) {
      var serde = JsonSerde.of(new TypeReference<Map<String, Count>>() {});
      assertEquals("{'secret':{'n':1}}", pass(serde, "{'secret':{'n':1,'x':'secret'}}"));
    }
    assertEquals(1, warnings.with("keepUnknownFields").size());
    assertEquals(1, warnings.with("$.*.x").size());
    assertEquals(List.of(), warnings.with("secret"));
  }

  @Test
  void warnsOfThoseInsideAnArray() throws Exception {
    var serde = JsonSerde.keepUnknownFields(new TypeReference<Box<List<Count>>>() {});
    assertEquals("{'v':[{'n':1},{'n':2}]}", pass(serde, "{'v':[{'n':1},{'n':2,'x':2}]}"));
    assertEquals(1, warnings.with("$.v[].x").size());
  }

  @Test
  void keepsExactlyThoseOfTheRemainingObjectsInRandomStates() throws Exception {
    var nodes = JsonSerde.keepUnknownFields(Node.class);
    for (int seed = 0; seed < 100; seed++) {
      Change change = change(new Random(seed), 3);
      assertEquals(
          change.expected,
          step(change.stored, task -> task.setState(nodes, change.next)),
          "seed " + seed);
    }
  }

  private record Change(String stored, Node next, String expected) {}

  private static Change change(Random random, int depth) {
    String end =
        random.nextInt(4) > 0 ? "}}" : "},'x':" + UNKNOWN.get(random.nextInt(UNKNOWN.size())) + "}";
    if (depth == 0) {
      return new Change(
          "{'n':1,'named':{" + end, new Node(2, null, Map.of()), "{'n':2,'named':{" + end);
    }
    Change field = change(random, depth - 1);
    Change entry = change(random, depth - 1);
    boolean hasField = random.nextBoolean();
    boolean hasEntry = random.nextBoolean();
    return new Change(
        "{'n':1,'next':" + field.stored + ",'named':{'k':" + entry.stored + end,
        new Node(2, hasField ? field.next : null, hasEntry ? Map.of("k", entry.next) : Map.of()),
        "{'n':2"
            + (hasField ? ",'next':" + field.expected : "")
            + ",'named':{"
            + (hasEntry ? "'k':" + entry.expected : "")
            + end);
  }

  private void assertKept(Class<?> type, String stored) throws Exception {
    assertEquals(stored, pass(JsonSerde.keepUnknownFields(type), stored), type.getName());
  }

  private <S> String pass(Serde<S> serde, String stored) throws Exception {
    return step(stored, task -> task.setState(serde, task.state(serde).orElseThrow()));
  }

  /** Returns the next state, or the reason of a failure. */
  private String step(String stored, Worker.Handler next) throws Exception {
    handler = next;
    if (work == null) {
      client.worker("t", "s").start(task -> handler.handle(task));
      work = node.nextStream();
    }
    work.give(
        FakeNode.task(++tasks, "g", 1)
            .setState(ByteString.copyFromUtf8(stored.replace("'", "\""))));
    TaskResult result = work.next().getResults(0);
    return result.getReason() + result.getEffects().getState().toStringUtf8().replace("\"", "'");
  }
}
