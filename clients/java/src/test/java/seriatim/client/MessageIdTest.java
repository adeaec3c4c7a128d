package seriatim.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import com.google.gson.Gson;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class MessageIdTest {
  record Sample(
      String topic,
      String group,
      int partition,
      long offset,
      long sequence,
      long routeEpoch,
      long timestamp,
      String value,
      List<List<String>> headers,
      String messageId) {
    StoredMessage stored() {
      Message message = Message.of(value);
      for (List<String> pair : headers) {
        message = message.withHeader(pair.get(0), pair.get(1));
      }
      return new StoredMessage(
          group, partition, offset, sequence, routeEpoch, Instant.ofEpochMilli(timestamp), message);
    }
  }

  @Test
  void matchesTheSharedSamples() throws Exception {
    String text = Files.readString(Path.of("../../proto/message-ids.json"));
    Sample[] samples = new Gson().fromJson(text, Sample[].class);
    assertNotEquals(0, samples.length);
    for (Sample sample : samples) {
      assertEquals(sample.messageId(), sample.stored().messageId(sample.topic()), sample::toString);
    }
  }
}
