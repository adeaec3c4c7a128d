package seriatim.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import io.grpc.ChannelCredentials;
import io.grpc.TlsChannelCredentials;
import java.io.File;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Parameter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import seriatim.client.admin.AdminCalls;
import seriatim.client.serde.Deserializer;
import seriatim.client.serde.Serde;
import seriatim.client.serde.Serializer;

/**
 * Finds each public call by reflection, and spoils one of its arguments at a time. The connections
 * are closed, so a value that the client lets through gets no refusal from a node either.
 */
class PublicCallsTest extends WithFakeNode {
  /** Programs give these no options: the client fills them, or calls them. */
  private static final String OTHER_TYPES =
      "Batch|BatchMessage|Receipt|LeaseToken|FiredTimer|WorkerStatus|ErrorCode|SeriatimException|RejectException"
          + "|.*Telemetry.*|SendObservation|OpenTelemetrySupport|SeriatimExtension|TestBroker";

  private static final String OTHER_CALLS =
      ".*\\.(equals|valueOf)|(Admin|StoredMessage)\\.new|SeriatimClient\\.Builder\\.tlsFiles";

  /** The values that may pass, as "CALL#PARAMETER=VALUE". */
  private static final List<String> ACCEPTED =
      List.of(
          // Contents and explanations.
          "(Message\\.(of|withKey)#0|(Message|SendRequest)\\.withHeader#1)=empty",
          "(.*Options\\.why#0|Admin\\.alterSubscription#[34])=empty",
          "(?!ListAuditEvents).*Options\\.who#0=empty",
          "(PostponeException\\.new|Task\\.postpone)#1=.*",
          // The first call refuses it; see CredentialsTest.
          "SeriatimClient\\.Builder\\.token#0=malformed",
          // No header has such a name.
          "(Stored)?Message\\.header(Bytes)?#0=(empty|malformed)",
          // Each name begins with the empty prefix, and a first page has no cursor.
          "(.*Options\\.(prefix|after|cursor)#0|Admin\\.(groups#1|states#2))=empty",
          // The messages without a group.
          "Admin(Calls)?\\.((resolve|explain|rewind)Group|discardSends|(get|set)State|state)#2=empty",
          // None, and the timer of a producer.
          "(SubscriptionSettings\\.deadLetterTopic|CancelTimerOptions\\.subscription)#0=empty",
          // A time that has passed.
          "(.*Reader\\.poll#0|.*\\.(with|set|setShared)Timer#1)=negative",
          "(PostponeException\\.new|Task\\.postpone)#0=negative");

  private static final Serde<String> TEXT = Serde.string();
  private static final Topic<String> TOPIC = new Topic<>("t", TEXT);
  private static final CallReceipt RECEIPT = new CallReceipt("t", "g", 0, 0, 1, 0);
  private static final Set<String> REFUSALS =
      Set.of(
          "INVALID_ARGUMENT",
          "INVALID_GROUP",
          "INVALID_MESSAGE",
          "INVALID_PRODUCER_NAME",
          "INVALID_TIMER",
          "INVALID_TOPIC_NAME");

  private final Map<Class<?>, Object> samples = new HashMap<>();
  private Producer producer;

  @Test
  void refusesEachUnreadableValueAndEachEmptyName() throws Exception {
    makeSamples();
    var wrong = new ArrayList<String>();
    List<Executable> calls = publicCalls();
    for (Executable call : calls) {
      Parameter[] parameters = call.getParameters();
      if (refuses(call, -1, null)) {
        wrong.add(nameOf(call) + " refuses good values");
      }
      for (int i = 0; i < parameters.length; i++) {
        for (var spoilt : spoiltValues(parameters[i].getType()).entrySet()) {
          String label = nameOf(call) + "#" + i + "=" + spoilt.getKey();
          if (ACCEPTED.stream().noneMatch(label::matches) && !refuses(call, i, spoilt.getValue())) {
            wrong.add(label + " is not refused");
          }
        }
      }
    }
    assertEquals("", String.join("\n", wrong));
    assertTrue(calls.size() > 200, "the search has found only " + calls.size());
  }

  @Test
  void refusesTlsFilesThatAreMissing() {
    var settings = SeriatimClient.builder(node.endpoint());
    Path missing = Path.of("missing.pem");
    assertEquals("INVALID_ARGUMENT", refusal(() -> settings.tlsFiles(null)));
    assertEquals("INVALID_ARGUMENT", refusal(() -> settings.tlsFiles(missing)));
    assertEquals("INVALID_ARGUMENT", refusal(() -> settings.tlsFiles(null, null, null)));
    assertEquals("INVALID_ARGUMENT", refusal(() -> settings.tlsFiles(null, missing, null)));
  }

  private static List<Executable> publicCalls() throws Exception {
    Path root = Path.of(Task.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    List<String> files;
    try (Stream<Path> all = Files.walk(root.resolve("seriatim/client"))) {
      files =
          all.map(file -> root.relativize(file).toString().replace(File.separator, ".")).toList();
    }
    var calls = new ArrayList<Executable>();
    for (String file : files) {
      if (!file.endsWith(".class") || file.contains(".internal.")) {
        continue;
      }
      Class<?> type = Class.forName(file.replaceFirst("\\.class$", ""));
      if (isPublic(type) && !type.getSimpleName().matches(OTHER_TYPES)) {
        calls.addAll(List.of(type.getDeclaredConstructors()));
        calls.addAll(List.of(type.getDeclaredMethods()));
      }
    }
    return calls.stream()
        .filter(call -> Modifier.isPublic(call.getModifiers()) && call.getParameterCount() > 0)
        .filter(call -> !Modifier.isAbstract(call.getModifiers()))
        .filter(call -> !nameOf(call).matches(OTHER_CALLS))
        .toList();
  }

  private static boolean isPublic(Class<?> type) {
    return type == null
        || Modifier.isPublic(type.getModifiers()) && isPublic(type.getEnclosingClass());
  }

  private static String nameOf(Executable call) {
    Class<?> owner = call.getDeclaringClass();
    return owner.getCanonicalName().substring(owner.getPackageName().length() + 1)
        + "."
        + (call instanceof Method ? call.getName() : "new");
  }

  private static Map<String, Object> spoiltValues(Class<?> type) {
    var values = new HashMap<String, Object>();
    if (!type.isPrimitive()) {
      values.put("null", null);
    }
    if (type == String.class) {
      values.putAll(Map.of("empty", "", "malformed", "\ud800"));
    } else if (type == String[].class) {
      values.put("empty", new String[] {""});
    } else if (type == int.class || type == long.class) {
      values.put("negative", -1);
    } else if (type == Duration.class) {
      values.put("negative", Duration.ofSeconds(-1));
    } else if (type == Instant.class) {
      values.put("endless", Instant.MAX);
    } else if (type == List.class) {
      values.put("hole", Arrays.asList((Object) null));
    } else if (type.isEnum()) {
      values.put("unrecognized", type.getEnumConstants()[type.getEnumConstants().length - 1]);
    }
    return values;
  }

  /** Makes the call with one argument replaced, and uses what it gives. */
  private boolean refuses(Executable call, int index, Object value) throws Exception {
    var arguments = new Object[call.getParameterCount()];
    for (int i = 0; i < arguments.length; i++) {
      arguments[i] = i == index ? value : argument(call, call.getParameterTypes()[i]);
    }
    boolean needsOwner = call instanceof Method && !Modifier.isStatic(call.getModifiers());
    Object owner = needsOwner ? sample(call.getDeclaringClass()) : null;
    try {
      use(
          call instanceof Method method
              ? method.invoke(owner, arguments)
              : ((Constructor<?>) call).newInstance(arguments));
      return false;
    } catch (InvocationTargetException wrapper) {
      return isRefusal(wrapper.getCause());
    } catch (RuntimeException error) {
      return isRefusal(error);
    }
  }

  /** The client checks these results when a program uses them. */
  private void use(Object result) {
    if (result instanceof SendRequest request) {
      producer.trySend(request);
    } else if (result instanceof Message message) {
      producer.trySend(SendRequest.of("t", "g", message));
    } else if (result instanceof SeriatimClient.Builder settings) {
      settings.build().close();
    } else if (result instanceof Stream<?> stream) {
      stream.count();
    }
  }

  private static boolean isRefusal(Throwable error) {
    return error instanceof NullPointerException
        || error instanceof IllegalArgumentException
        || error instanceof IndexOutOfBoundsException
        || error instanceof SeriatimException refusal && REFUSALS.contains(refusal.code());
  }

  private Object argument(Executable call, Class<?> type) throws ReflectiveOperationException {
    String name = nameOf(call);
    if (type == String.class && name.matches("ReadFrom.position|GroupPosition.parse")) {
      return "1:1";
    }
    if (type == List.class) {
      return name.equals("SendRequest.of") ? List.of(Message.of("")) : List.of();
    }
    return type == int.class && name.startsWith("Task.") ? 0 : sample(type);
  }

  /** Throws for a type that this test does not know yet. */
  private Object sample(Class<?> type) throws ReflectiveOperationException {
    if (type.isEnum()) {
      return type.getEnumConstants()[0];
    }
    if (type == SeriatimClient.Builder.class) {
      return SeriatimClient.builder(node.endpoint());
    }
    if (type.getSimpleName().matches(".*(Options|Settings)")) {
      return type.getConstructor().newInstance();
    }
    return Objects.requireNonNull(samples.get(type), "add a sample of " + type);
  }

  private void makeSamples() throws InterruptedException {
    var tasks = new LinkedBlockingQueue<Task>();
    Worker worker = client.worker("t", "s").start(tasks::add);
    node.nextStream().give(1, "g", 1);
    Task task = FakeNode.take(tasks);
    MessageReader reader = client.reader("t").group("g").untilEnd().open();
    TypedReader<String> typedReader = client.reader(TOPIC).group("g").untilEnd().open();
    producer = client.producerBuilder().name("n").buildConnected();
    reader.close();
    typedReader.close();
    worker.stop(Duration.ZERO);
    client.close();

    var problem = new SeriatimException(ErrorCode.REFUSED, "");
    Stream.of(
            client,
            client.admin(),
            client.producerBuilder(),
            client.worker("t", "s"),
            client.worker(TOPIC, "s"),
            client.reader("t"),
            client.reader(TOPIC),
            producer,
            worker,
            task,
            task.message(),
            reader,
            typedReader,
            request(""),
            new SendResult(new GroupKey("t", "g"), List.of(), 0, false, Map.of()),
            new CallException(problem, RECEIPT, "", null),
            new PostponeException(Duration.ZERO, ""),
            Message.of(""),
            ReadFrom.earliest(),
            new GroupPosition(1, 1),
            TOPIC,
            RECEIPT,
            "x",
            Duration.ofSeconds(1),
            Instant.ofEpochSecond(1),
            new ObjectMapper(),
            new byte[1],
            new String[] {node.endpoint()},
            new Message[] {Message.of("")},
            String.class)
        .forEach(sample -> samples.put(sample.getClass(), sample));
    samples.putAll(Map.of(int.class, 1, long.class, 1L, boolean.class, true, Object.class, "x"));
    samples.putAll(Map.of(Serde.class, TEXT, Serializer.class, TEXT, Deserializer.class, TEXT));
    put(AdminCalls.class, client.admin());
    put(ByteString.class, ByteString.EMPTY);
    put(ChannelCredentials.class, TlsChannelCredentials.create());
    put(TypeReference.class, new TypeReference<String>() {});
    put(Telemetry.class, Telemetry.NONE);
    put(Executor.class, Runnable::run);
    put(Supplier.class, () -> "x");
    put(Consumer.class, value -> {});
    put(LongConsumer.class, value -> {});
    put(Batch.Handler.class, batch -> {});
    put(Worker.Handler.class, one -> {});
    put(TypedWorkerBuilder.Handler.class, (one, value) -> {});
  }

  private <T> void put(Class<T> type, T sample) {
    samples.put(type, sample);
  }
}
