package seriatim.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.grpc.InsecureChannelCredentials;
import io.grpc.TlsChannelCredentials;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class SeriatimClientTest {
  @Test
  void failsOverAndNamesItsClusterAndToken() throws Exception {
    var stopped = new FakeNode();
    String dead = stopped.endpoint();
    try (var node = new FakeNode();
        var client =
            SeriatimClient.builder(dead, node.endpoint())
                .beginAtFirstEndpoint()
                .token("key")
                .build()) {
      stopped.close();
      client.producer().close();
      var last = List.copyOf(node.headers).get(node.headers.size() - 1);
      assertEquals("fake", last.get(Headers.CLUSTER));
      assertEquals("Bearer key", last.get(Headers.AUTHORIZATION));
    }
  }

  @Test
  void refusesATokenInPlainTextToAnotherHost() {
    // Building a client opens no connection.
    assertThrows(
        SeriatimException.class, SeriatimClient.builder("127.0.0.1.test:1").token("key")::build);
    var settings = SeriatimClient.builder("broker.test:1").token("key");
    assertThrows(SeriatimException.class, () -> settings.tls(InsecureChannelCredentials.create()));
    SeriatimClient.builder("broker.test:1").token("key").allowPlaintextToken().build().close();
    SeriatimClient.builder("broker.test:1")
        .token("key")
        .tls(TlsChannelCredentials.create())
        .build()
        .close();
    SeriatimClient.builder("localhost:1", "[::1]:1").token("key").build().close();
  }

  @Test
  void refusesAnEndpointThatIsNotHostAndPort() {
    assertThrows(SeriatimException.class, SeriatimClient.builder()::build);
    assertThrows(SeriatimException.class, SeriatimClient.builder("http://localhost:1")::build);
    for (String endpoint : List.of("my_node:7101", "a..test:1", "-a:1", "localhost")) {
      assertThrows(
          SeriatimException.class,
          SeriatimClient.builder("localhost:1", endpoint)::build,
          endpoint);
    }
  }
}
