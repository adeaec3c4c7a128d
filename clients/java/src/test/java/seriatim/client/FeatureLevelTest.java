package seriatim.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static seriatim.client.FakeNode.failure;

import java.util.List;
import org.junit.jupiter.api.Test;

class FeatureLevelTest extends WithFakeNode {
  private static final int TOO_LOW = Connections.FEATURE_LEVEL_MIN - 1;
  private static final SendRequest SEND = request("1").withId("one");

  @Test
  void refusesAClusterBelowTheLowestLevel() throws Exception {
    node.featureLevel = TOO_LOW;
    var error = assertThrows(SeriatimException.class, () -> client.admin().listTopics());
    assertEquals("UNSUPPORTED", error.code());
    assertTrue(error.getMessage().contains("upgrade the nodes first"), error.getMessage());
    assertEquals("UNSUPPORTED", refusal(client::producer));
    var producer = client.producerBuilder().build();
    assertEquals("UNSUPPORTED NOT_APPLIED", failure(producer.trySend(SEND)));
    var worker = client.worker("t", "s").start(task -> {});
    assertEquals("UNSUPPORTED NOT_APPLIED", failure(worker.ended()));
    assertTrue(node.produces.isEmpty());
  }

  @Test
  void asksAgainIfANodeDoesNotKnowItsLevelYet() throws Exception {
    node.firstLevels.addAll(List.of(0, TOO_LOW, 0));
    var error = assertThrows(SeriatimException.class, () -> client.admin().listTopics());
    assertEquals("UNSUPPORTED", error.code());
    client.producer().trySend(SEND);
    assertEquals(List.of("1"), node.nextProduce().values());
  }
}
