import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** The client process of Kafka. It answers the commands of the bulk rows; see commands.ts. */
public final class KafkaClient {
  private static final short REPLICAS = 3;
  private static final int GROUP_STEP = 7919;
  /** A request has a batch for each partition that its broker leads. */
  private static final int REQUEST_BYTES_MAX = 4 * 1024 * 1024;
  /** Shorter than the wait for an answer in system.ts, so that Kafka says why a send is stuck. */
  private static final int DELIVERY_MILLISECONDS_MAX = 40_000;
  private static final long BUFFER_BYTES = 256L * 1024 * 1024;
  private static final int POOL_BYTES = 16 * 1024 * 1024;
  private static final ObjectMapper JSON = new ObjectMapper();

  private final String servers;
  private final int batchBytes;
  private final int lingerMilliseconds;
  private final String codec;
  private final Admin admin;
  private final Map<Integer, byte[][]> pools = new HashMap<>();
  private final Map<String, Topic> topics = new HashMap<>();

  private KafkaClient(String servers, int batchBytes, int lingerMilliseconds, String codec) {
    this.servers = servers;
    this.batchBytes = batchBytes;
    this.lingerMilliseconds = lingerMilliseconds;
    this.codec = codec;
    admin = Admin.create(Map.of("bootstrap.servers", servers));
  }

  /** Takes bootstrap.servers, batch.size, linger.ms and compression.type. */
  public static void main(String[] arguments) throws Exception {
    // Kafka logs to standard output, which must carry only answers.
    PrintStream answers = System.out;
    System.setOut(System.err);
    KafkaClient client = new KafkaClient(
        arguments[0], Integer.parseInt(arguments[1]), Integer.parseInt(arguments[2]), arguments[3]);
    while (client.admin.describeCluster().nodes().get().size() < REPLICAS) {
      Thread.sleep(100);
    }
    BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = commands.readLine(); line != null; line = commands.readLine()) {
      answers.println(JSON.writeValueAsString(client.execute(JSON.readTree(line))));
    }
  }

  private Map<String, Number> execute(JsonNode command) throws Exception {
    String name = command.get("topic").asText();
    return switch (command.get("type").asText()) {
      case "open" -> topics.containsKey(name) ? Map.of() : create(name, command);
      case "callers" -> topics.get(name).callers(command);
      case "leaders" -> leaders(name);
      case "delete" -> delete(name);
      default -> throw new IllegalArgumentException("unknown command: " + command);
    };
  }

  private Map<String, Number> create(String name, JsonNode command) throws Exception {
    NewTopic settings = new NewTopic(name, command.get("partitions").asInt(), REPLICAS)
        .configs(Map.of("min.insync.replicas", "2", "flush.messages", "1"));
    admin.createTopics(List.of(settings)).all().get();
    Topic topic = new Topic(name, command);
    topic.fill(command);
    topics.put(name, topic);
    return Map.of();
  }

  private Map<String, Number> leaders(String name) throws Exception {
    var partitions = admin.describeTopics(List.of(name)).allTopicNames().get().get(name).partitions();
    return Map.of("leaders", partitions.stream().map(partition -> partition.leader()).distinct().count());
  }

  private Map<String, Number> delete(String name) throws Exception {
    topics.remove(name).producer.close();
    admin.deleteTopics(List.of(name)).all().get();
    return Map.of();
  }

  private KafkaProducer<byte[], byte[]> newProducer() {
    Map<String, Object> settings = Map.of(
        "bootstrap.servers", servers,
        "acks", "all",
        "batch.size", batchBytes,
        "linger.ms", lingerMilliseconds,
        "compression.type", codec,
        "compression.zstd.level", 1,
        "max.request.size", REQUEST_BYTES_MAX,
        "buffer.memory", BUFFER_BYTES,
        "delivery.timeout.ms", DELIVERY_MILLISECONDS_MAX,
        "send.buffer.bytes", -1);
    return new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
  }

  private static byte[][] randomValues(int bytes) {
    byte[][] values = new byte[POOL_BYTES / bytes][bytes];
    Arrays.stream(values).forEach(new Random()::nextBytes);
    return values;
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  /** Runs {@code stored} after this many messages are acknowledged. A failure ends the process. */
  private static Callback after(int messages, Runnable stored) {
    AtomicInteger left = new AtomicInteger(messages);
    return (metadata, error) -> {
      if (error != null) {
        error.printStackTrace();
        Runtime.getRuntime().halt(1);
      }
      if (left.decrementAndGet() == 0) {
        stored.run();
      }
    };
  }

  /** The bulk load of loaded-topic.ts, with a key for each group. */
  private final class Topic {
    private final String name;
    /** In the order of the sends. */
    private final byte[][] keys;
    /** The value for each of the keys. Empty if the topic gets random values. */
    private final byte[][] lines;
    private final KafkaProducer<byte[], byte[]> producer = newProducer();
    private long sent;

    Topic(String name, JsonNode open) throws IOException {
      this.name = name;
      if (open.has("json")) {
        List<String> texts = Files.readAllLines(Path.of(open.get("json").asText()));
        lines = texts.stream().map(KafkaClient::utf8).toArray(byte[][]::new);
        keys = new byte[lines.length][];
        for (int index = 0; index < lines.length; index++) {
          keys[index] = utf8(JSON.readTree(lines[index]).get("group").asText());
        }
      } else {
        int groups = open.get("groups").asInt();
        lines = new byte[0][];
        keys = new byte[groups][];
        Arrays.setAll(keys, index -> utf8("g" + (long) index * GROUP_STEP % groups));
      }
    }

    /**
     * A new partition may refuse the first batch and take the second one, and then the producer
     * retries the first in vain (KAFKA-15591). So each partition first gets one message alone.
     */
    void fill(JsonNode open) {
      byte[][] values = valuesOf(open);
      for (var partition : producer.partitionsFor(name)) {
        var first = new ProducerRecord<>(name, partition.partition(), keys[0], values[0]);
        producer.send(first, after(1, () -> { }));
      }
      producer.flush();
      send(open.get("groups").asInt(), values, () -> { });
      producer.flush();
    }

    /** One thread makes the calls of all callers, which is cheaper than a thread for each. */
    Map<String, Number> callers(JsonNode command) throws InterruptedException {
      int callers = command.get("callers").asInt();
      int messagesPerCall = command.get("messagesPerCall").asInt();
      byte[][] values = valuesOf(command);
      Semaphore idleCallers = new Semaphore(callers);
      long before = sent;
      long end = System.nanoTime() + (long) (command.get("seconds").asDouble() * 1e9);
      while (System.nanoTime() < end) {
        idleCallers.acquire();
        send(messagesPerCall, values, idleCallers::release);
      }
      producer.flush();
      return Map.of("messages", sent - before);
    }

    private byte[][] valuesOf(JsonNode command) {
      int bytes = command.get("bytes").asInt();
      return lines.length > 0 ? lines : pools.computeIfAbsent(bytes, KafkaClient::randomValues);
    }

    private void send(int messages, byte[][] values, Runnable stored) {
      Callback callback = after(messages, stored);
      for (int index = 0; index < messages; index++) {
        byte[] key = keys[(int) (sent % keys.length)];
        byte[] value = values[(int) (sent++ % values.length)];
        producer.send(new ProducerRecord<>(name, key, value), callback);
      }
    }
  }
}
