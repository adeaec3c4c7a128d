package seriatim.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.toSet;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonAnyGetter;
import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonEnumDefaultValue;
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
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import seriatim.client.admin.SubscriptionSettings;
import seriatim.client.serde.JsonSerde;
import seriatim.client.serde.Serde;
import seriatim.client.testing.SeriatimExtension;
import seriatim.client.testing.TestBroker;

/** Runs each step on a real node, which merges the states. */
@ExtendWith(SeriatimExtension.class)
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class UnknownFieldsTest {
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

  record Line(String sku, int count) {}

  record Numbered(long id, int count) {}

  enum Status {
    OPEN,
    @JsonEnumDefaultValue
    OTHER
  }

  record Ticket(Status status, int n) {}

  static final class Legacy {
    public long cents;

    public void setEuros(long euros) {
      cents = 100 * euros;
    }
  }

  record Wide(int n, Integer x) {}

  record Token(int n, String token) {
    Token {
      token = token == null ? UUID.randomUUID().toString() : token;
    }
  }

  private record Step(Worker.Handler handler, CompletableFuture<String> failure) {}

  private static final Serde<Count> COUNT = JsonSerde.of(Count.class);
  private static final Serde<List<Line>> LINES = JsonSerde.of(new TypeReference<>() {});
  private static final List<String> UNKNOWN =
      List.of("null", "-0.0", "1.10", "1e400", "123456789012345678901", "'é'", "[{'n':1}]", "{}");

  /** By group. */
  private static final Map<String, Step> STEPS = new ConcurrentHashMap<>();

  private static TestBroker broker;
  private static SeriatimClient client;
  private static Producer producer;

  @BeforeAll
  static void startWorker(TestBroker shared) {
    var failures =
        new Telemetry() {
          @Override
          public void process(Task task, Worker.Handler handler) throws Exception {
            try {
              handler.handle(task);
            } catch (RuntimeException error) {
              STEPS.get(task.group()).failure.complete(error.getMessage());
              throw error;
            }
          }
        };
    broker = shared;
    client = SeriatimClient.builder(broker.endpoint()).telemetry(failures).build();
    client.admin().createTopic("t");
    client.admin().createSubscription("t", "s", new SubscriptionSettings().steps(true));
    producer = client.producer();
    broker.attach(
        client
            .worker("t", "s")
            .start(
                task -> {
                  if (task.message().sequence() == 1) {
                    task.replaceState(Serde.string(), task.message().text());
                  } else {
                    STEPS.get(task.group()).handler.handle(task);
                  }
                }));
  }

  @AfterAll
  static void closeClient() {
    client.close();
  }

  @Test
  void keepsThemInEachKindOfType() {
    assertKept(Count.class, "{'n':1,'x':2}");
    assertKept(Base.class, "{'n':1,'x':2}");
    assertKept(Built.class, "{'count':{'n':1,'x':2},'y':3}");
    assertKept(Delegate.class, "{'n':1,'x':2}");
    assertKept(Payment.class, "{'type':'card','n':1,'coins':2}");
    assertKept(Wrapped.class, "{'v':{'card':{'n':1,'x':2}}}");
    assertKept(External.class, "{'v':{'n':1,'x':2},'kind':'card'}");
    assertKept(Deduced.class, "{'v':{'n':1,'x':2}}");
    var generic = JsonSerde.of(new TypeReference<Box<Map<Long, Optional<Payment>>>>() {});
    assertEquals(
        "{'v':{'7':{'type':'card','n':1,'x':2}}}",
        pass(generic, "{'v':{'7':{'x':2,'n':1,'type':'card'}}}"));
    var mapper =
        JsonSerde.newMapper().setPropertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE);
    assertEquals(
        "{'x':2,'total_cents':1}",
        pass(JsonSerde.of(Account.class, mapper), "{'x':2,'total_cents':1}"));
  }

  @Test
  @SuppressWarnings("deprecation")
  void takesTheDeprecatedFactoryForThePlainOne() {
    assertEquals(COUNT, JsonSerde.keepUnknownFields(Count.class));
  }

  @Test
  void keepsThoseOfEachLineOfAList() {
    String a = "{'sku':'a','count':1,'x':1}";
    String b = "{'sku':'b','count':2,'x':2}";
    String stored = "[" + a + "," + b + "]";
    assertEquals(
        "[" + a + "," + b + ",{'sku':'c','count':1}]",
        edit(LINES, stored, lines -> lines.add(new Line("c", 1))));
    assertEquals(
        "[" + a + ",{'sku':'b','count':3,'x':2}]",
        edit(LINES, stored, lines -> lines.set(1, new Line("b", 3))));
    assertEquals("[" + b + "]", edit(LINES, stored, lines -> lines.remove(0)));
    assertEquals("[" + b + "," + a + "]", edit(LINES, stored, Collections::reverse));
  }

  @Test
  void followsTheIdsOfRecordsThatMoveAndChange() {
    var serde = JsonSerde.of(new TypeReference<List<Numbered>>() {});
    assertEquals(
        "[{'id':2,'count':5,'x':2},{'id':1,'count':6,'x':1}]",
        set(
            serde,
            "[{'id':1,'count':1,'x':1},{'id':2,'count':2,'x':2}]",
            List.of(new Numbered(2, 5), new Numbered(1, 6))));
  }

  @Test
  void failsWithThePathIfItIsUnclearWhichRecordIsLeft() {
    String failure =
        edit(
            LINES,
            "[{'sku':'a','count':1,'x':'secret'},{'sku':'a','count':1,'x':2}]",
            lines -> lines.remove(0));
    assertTrue(
        failure.startsWith("INVALID_MESSAGE: the stored field [0].x would be lost"), failure);
    assertFalse(failure.contains("secret"), failure);
  }

  record Aging(int n) {
    public long getAge() {
      return System.nanoTime();
    }
  }

  @Test
  void failsWithThePathIfTheTypeNeverWritesAStateAlike() {
    String failure = set(JsonSerde.of(Aging.class), "{'n':1,'x':7}", new Aging(2));
    assertTrue(failure.startsWith("INVALID_MESSAGE: the stored field x would be lost"), failure);
  }

  @Test
  void bringsNothingBackThatTheTypeReads() {
    assertEquals(
        "{'now':{'n':2},'x':2}",
        set(JsonSerde.of(Aliased.class), "{'old':{'n':1},'x':2}", new Aliased(new Count(2))));
    assertEquals(
        "{'cents':501,'x':2}",
        edit(JsonSerde.of(Legacy.class), "{'euros':5,'x':2}", legacy -> legacy.cents++));
    assertEquals("{}", set(JsonSerde.of(Open.class), "{'x':2}", new Open()));
    assertEquals(
        "{'n':0,'in_n':0,'secret':'s','retired':1,'x':2}",
        edit(
            JsonSerde.of(Bean.class),
            "{'n':1,'in_n':1,'secret':'s','retired':1,'x':2}",
            bean -> {
              bean.n = 0;
              bean.inner.n = 0;
            }));
  }

  @Test
  void keepsAConstantThatTheTypeReadsAsItsDefault() {
    var mapper =
        JsonSerde.newMapper()
            .enable(DeserializationFeature.READ_UNKNOWN_ENUM_VALUES_USING_DEFAULT_VALUE);
    var tickets = JsonSerde.of(Ticket.class, mapper);
    String stored = "{'status':'FROZEN','n':1}";
    assertEquals("{'status':'FROZEN','n':2}", set(tickets, stored, new Ticket(Status.OTHER, 2)));
    assertEquals("{'status':'OPEN','n':2}", set(tickets, stored, new Ticket(Status.OPEN, 2)));
  }

  @Test
  void keepsThemWithAnyCodecThatStoresJson() {
    assertEquals("{'n':3,'x':2}", set(Serde.of(COUNT, COUNT), "{'n':1,'x':2}", new Count(3)));
    assertEquals(
        "{'n':2,'x':2}",
        step(
            "{'n':1,'x':2}",
            task ->
                task.setState(
                    COUNT::serialize,
                    new Count(task.state(COUNT::deserialize).orElseThrow().n + 1))));
  }

  @Test
  void storesOtherBytesAsTheyAreGiven() {
    Serde<Count> framed =
        Serde.of(COUNT, bytes -> COUNT.deserialize(Arrays.copyOfRange(bytes, 1, bytes.length)));
    assertEquals("{'n':1}", pass(framed, "[{'n':1,'x':2}"));
    assertEquals("{'n':3}", set(Serde.string(), "{'n':1,'x':2}", "{\"n\":3}"));
    assertEquals(
        "[]",
        step(
            "{'n':1,'x':2}",
            task -> {
              task.state(COUNT);
              task.setState((String text) -> text.getBytes(UTF_8), "[]");
            }));
  }

  @Test
  void keepsThoseThatTheStepHasNotSeenWhenItChangesTheType() {
    var accounts = JsonSerde.of(Account.class);
    assertEquals(
        "{'totalCents':1,'x':2}",
        step(
            "{'n':1,'x':2}",
            task -> task.setState(accounts, new Account(task.state(COUNT).orElseThrow().n))));
  }

  @Test
  void keepsThoseThatOnlyAnotherSerdeHasRead() {
    var wide = JsonSerde.of(Wide.class);
    assertEquals(
        "{'n':2,'x':2}",
        step(
            "{'n':1,'x':2}",
            task -> task.setState(COUNT, new Count(task.state(wide).orElseThrow().x))));
    assertEquals(
        "{'n':4,'x':2,'y':3}",
        step(
            "{'n':1,'x':2,'y':3}",
            task -> {
              task.setState(COUNT, new Count(3));
              Wide seen = task.state(wide).orElseThrow();
              task.setState(wide, new Wide(seen.n + 1, seen.x));
            }));
  }

  @Test
  void keepsThemOverSeveralSetsButNotOverAClearOrAReplace() {
    Map<Worker.Handler, String> results =
        Map.of(
            task -> task.setState(COUNT, new Count(2)),
            "{'n':3,'x':2}",
            task -> task.replaceState(COUNT, new Count(2)),
            "{'n':3}",
            Task::clearState,
            "{'n':3}");
    results.forEach(
        (first, expected) ->
            assertEquals(
                expected,
                step(
                    "{'n':1,'x':2}",
                    task -> {
                      first.handle(task);
                      task.setState(COUNT, new Count(3));
                    })));
  }

  @Test
  void keepsThemThroughAChainOfStepsInOneTask() {
    String group = groupWith("{'n':0,'x':2}");
    var wires = ConcurrentHashMap.newKeySet();
    Worker.Handler count =
        task -> {
          wires.add(task.wire.getId());
          task.setState(COUNT, new Count(task.state(COUNT).orElseThrow().n + 1));
        };
    assertEquals("{'n':50,'x':2}", run(group, 50, count));
    assertTrue(wires.size() < 50, "no task had several steps");
  }

  @Test
  void mergesAfterAHandlerThatLeavesAnInterrupt() {
    assertEquals(
        "{'n':3,'x':2}",
        step(
            "{'n':1,'x':2}",
            task -> {
              task.setState(COUNT, new Count(3));
              Thread.currentThread().interrupt();
            }));
  }

  @Test
  void overwritesAnUnreadStateOnlyIfNoFieldIsLost() {
    assertEquals(
        "{'n':3,'x':2}", step("{'n':1,'x':2}", task -> task.setState(COUNT, new Count(3))));
    for (String stored : List.of("text", " ", "7", "{'x':", "null")) {
      assertEquals("{'n':3}", step(stored, task -> task.setState(COUNT, new Count(3))));
    }
    String failure = step("{'x':2}", task -> task.setState(COUNT, new Count(3)));
    assertTrue(failure.matches("the state is unreadable: .*field n.*use replaceState"), failure);
  }

  @Test
  void storesAGeneratedDefaultThatAStepOnlyReads() {
    var tokens = JsonSerde.of(Token.class);
    var seen = new AtomicReference<String>();
    String stored = step("{'n':1,'x':2}", task -> seen.set(task.state(tokens).orElseThrow().token));
    assertEquals("{'n':1,'token':'" + seen.get() + "','x':2}", stored);
    assertEquals("{'n':1}", step("{'n':1}", task -> task.state(JsonSerde.of(Wide.class))));
  }

  @Test
  void keepsThemInACorrectionUnlessItIsARepair() {
    Map.of("{'n':1,'x':2}", "{'n':3,'x':2}", "{'n':'bad','x':2}", "{'n':3}", "{'y':", "{'n':3}")
        .forEach(
            (stored, expected) -> {
              String group = groupWith(stored);
              broker.drain();
              client.admin().setState("t", "s", group, COUNT, new Count(3));
              assertEquals(expected, stateOf(group));
            });
  }

  @Test
  void keepsExactlyThoseOfTheRemainingObjectsInRandomStates() {
    var nodes = JsonSerde.of(Node.class);
    for (int seed = 0; seed < 100; seed++) {
      Change change = change(new Random(seed), 3);
      assertEquals(change.expected, set(nodes, change.stored, change.next), "seed " + seed);
    }
  }

  @Test
  void storesRandomSetsThatAnotherLanguageHasOrdered() {
    record Sets(Set<Line> lines, Set<Integer> numbers) {}
    var sets = JsonSerde.of(Sets.class);
    for (int seed = 0; seed < 40; seed++) {
      var random = new Random(seed);
      List<Integer> before = random.ints(8, 0, 40).distinct().boxed().toList();
      List<Integer> after = random.ints(8, 0, 40).distinct().boxed().toList();
      String lines =
          before.stream()
              .map(n -> "{'count':%d,'sku':'s%d'}".formatted(n % 3, n))
              .toList()
              .toString();
      var next =
          new Sets(
              after.stream().map(n -> new Line("s" + n, n % 2)).collect(toSet()),
              new HashSet<>(after));
      String stored = set(sets, "{'numbers':" + before + ",'lines':" + lines + ",'x':2}", next);
      assertTrue(stored.endsWith(",'x':2}"), "seed " + seed + ": " + stored);
      assertEquals(next, Message.of(stored.replace("'", "\"")).decode(sets), "seed " + seed);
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

  private static void assertKept(Class<?> type, String stored) {
    assertEquals(stored, pass(JsonSerde.of(type), stored), type.getName());
  }

  private static <S> String pass(Serde<S> serde, String stored) {
    return edit(serde, stored, state -> {});
  }

  private static <S> String edit(Serde<S> serde, String stored, Consumer<S> change) {
    return step(
        stored,
        task -> {
          S state = task.state(serde).orElseThrow();
          change.accept(state);
          task.setState(serde, state);
        });
  }

  private static <S> String set(Serde<S> serde, String stored, S next) {
    return step(
        stored,
        task -> {
          task.state(serde);
          task.setState(serde, next);
        });
  }

  private static String step(String stored, Worker.Handler handler) {
    return run(groupWith(stored), 1, handler);
  }

  private static String groupWith(String stored) {
    String group = UUID.randomUUID().toString();
    producer.send(SendRequest.of("t", group, Message.of(stored.replace("'", "\"")))).join();
    return group;
  }

  /** Returns the next state, or the text of the first failure. */
  private static String run(String group, int steps, Worker.Handler handler) {
    var step = new Step(handler, new CompletableFuture<>());
    STEPS.put(group, step);
    producer
        .send(SendRequest.of("t", group, Collections.nCopies(steps, Message.of("step"))))
        .join();
    broker.drain();
    return step.failure.getNow(stateOf(group));
  }

  private static String stateOf(String group) {
    return client.admin().state("t", "s", group, Serde.string()).orElseThrow().replace("\"", "'");
  }
}
