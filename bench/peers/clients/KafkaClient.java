import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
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
  private static final long BUFFER_BYTES = 128L * 1024 * 1024;

  private final String servers;
  private final int batchBytes;
  private final int lingerMilliseconds;
  private final Admin admin;
  private final Map<String, Topic> topics = new HashMap<>();

  private KafkaClient(String servers, int batchBytes, int lingerMilliseconds) {
    this.servers = servers;
    this.batchBytes = batchBytes;
    this.lingerMilliseconds = lingerMilliseconds;
    admin = Admin.create(Map.of("bootstrap.servers", servers));
  }

  /** Takes the addresses of the brokers, separated by commas, then batch.size and linger.ms. */
  public static void main(String[] arguments) throws Exception {
    // Kafka logs to standard output, which must carry only answers.
    PrintStream answers = System.out;
    System.setOut(System.err);
    KafkaClient client =
        new KafkaClient(arguments[0], Integer.parseInt(arguments[1]), Integer.parseInt(arguments[2]));
    while (client.admin.describeCluster().nodes().get().size() < REPLICAS) {
      Thread.sleep(100);
    }
    ObjectMapper json = new ObjectMapper();
    BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = commands.readLine(); line != null; line = commands.readLine()) {
      answers.println(json.writeValueAsString(client.execute(json.readTree(line))));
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
    Topic topic = new Topic(name, command.get("groups").asInt());
    topic.fill(valueOf(command));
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
        "max.request.size", REQUEST_BYTES_MAX,
        "buffer.memory", BUFFER_BYTES,
        "delivery.timeout.ms", DELIVERY_MILLISECONDS_MAX,
        "send.buffer.bytes", -1);
    return new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
  }

  private static byte[] valueOf(JsonNode command) {
    byte[] value = new byte[command.get("bytes").asInt()];
    new Random().nextBytes(value);
    return value;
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
    private final byte[][] keys;
    private final KafkaProducer<byte[], byte[]> producer = newProducer();
    private long sent;

    Topic(String name, int groups) {
      this.name = name;
      keys = new byte[groups][];
      Arrays.setAll(keys, group -> ("g" + group).getBytes(StandardCharsets.UTF_8));
    }

    /**
     * A new partition may refuse the first batch and take the second one, and then the producer
     * retries the first in vain (KAFKA-15591). So each partition first gets one message alone.
     */
    void fill(byte[] value) {
      for (var partition : producer.partitionsFor(name)) {
        producer.send(new ProducerRecord<>(name, partition.partition(), keys[0], value), after(1, () -> { }));
      }
      producer.flush();
      send(keys.length, value, () -> { });
      producer.flush();
    }

    /** One thread makes the calls of all callers, which is cheaper than a thread for each. */
    Map<String, Number> callers(JsonNode command) throws InterruptedException {
      int callers = command.get("callers").asInt();
      int messagesPerCall = command.get("messagesPerCall").asInt();
      byte[] value = valueOf(command);
      Semaphore idleCallers = new Semaphore(callers);
      long before = sent;
      long end = System.nanoTime() + (long) (command.get("seconds").asDouble() * 1e9);
      while (System.nanoTime() < end) {
        idleCallers.acquire();
        send(messagesPerCall, value, idleCallers::release);
      }
      producer.flush();
      return Map.of("messages", sent - before);
    }

    private void send(int messages, byte[] value, Runnable stored) {
      Callback callback = after(messages, stored);
      for (int index = 0; index < messages; index++) {
        byte[] key = keys[(int) (sent++ * GROUP_STEP % keys.length)];
        producer.send(new ProducerRecord<>(name, key, value), callback);
      }
    }
  }
}
