package seriatim.client;

import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;

/** Gives each test a fake node and a client of it. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
abstract class WithFakeNode {
  FakeNode node;
  SeriatimClient client;

  @BeforeEach
  void startNode() throws IOException {
    node = new FakeNode();
    client = SeriatimClient.builder(node.endpoint()).build();
  }

  @AfterEach
  void stopNode() {
    client.connections.close(); // The sends that a test leaves unanswered fail at once.
    client.producers.forEach(SendQueues::close);
    node.close();
  }

  static SendRequest request(String value) {
    return SendRequest.of("t", "g", Message.of(value));
  }

  static String refusal(Executable call) {
    return assertThrows(SeriatimException.class, call).code();
  }
}
