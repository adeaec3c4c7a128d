package seriatim.client;

import static org.junit.jupiter.api.Assertions.*;

import java.util.List;
import org.junit.jupiter.api.*;
import seriatim.proto.v1.BrokerGrpc;
import seriatim.proto.v1.ListTopicsRequest;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class SeriatimClientTest {
  @Test
  void failsOverAndNamesItsClusterAndTokenInCallsOfStubs() throws Exception {
    var stopped = new FakeNode();
    String dead = stopped.endpoint();
    try (var node = new FakeNode(); var client = SeriatimClient.builder(dead, node.endpoint()).token("key").build()) {
      stopped.close();
      var topics = BrokerGrpc.newBlockingStub(client.channel()).listTopics(ListTopicsRequest.getDefaultInstance());
      assertEquals("t", topics.getTopics(0).getName());
      var last = List.copyOf(node.headers).get(node.headers.size() - 1);
      assertEquals("fake", last.get(Connections.key("seriatim-cluster")));
      assertEquals("Bearer key", last.get(Connections.key("authorization")));
    }
  }

  @Test
  void refusesATokenInPlainTextToAnotherHost() {
    // Building a client opens no connection.
    assertThrows(SeriatimException.class, SeriatimClient.builder("127.0.0.1.test:1").token("key")::build);
    SeriatimClient.builder("broker.test:1").token("key").allowPlaintextToken().build().close();
    SeriatimClient.builder("broker.test:1").token("key").tls().build().close();
    SeriatimClient.builder("localhost:1", "[::1]:1").token("key").build().close();
  }

  @Test
  void refusesAnEndpointThatIsNotHostAndPort() {
    assertThrows(SeriatimException.class, SeriatimClient.builder()::build);
    assertThrows(SeriatimException.class, SeriatimClient.builder("http://localhost:1")::build);
  }

  @Test
  void ordersFencingTokensByTheirFirstDifferentField() {
    assertTrue(new Task.Token(1, 2, 1, 1).compareTo(new Task.Token(1, 1, 9, 9)) > 0);
  }
}
