package seriatim.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import org.junit.jupiter.api.Test;

class EndpointsTest {
  private static final SeriatimException REFUSED =
      new SeriatimException(ErrorCode.PEER_UNREACHABLE, "refused");

  private final Endpoints endpoints = new Endpoints(List.of("a", "b"), 0);

  @Test
  void allowsOneAttemptForEachPauseUntilAnEndpointAnswers() {
    var error = REFUSED.withUnknown(true);
    error.retryAfterMs = 3_600_000; // The pause outlasts the test.
    endpoints.failed("a", error);
    endpoints.failed("b", error);
    assertEquals(List.of(0, 1), List.of(endpoints.choose(0), endpoints.choose(0)));
    assertEquals(
        SeriatimException.Outcome.NOT_APPLIED,
        assertThrows(SeriatimException.class, () -> endpoints.choose(0)).outcome());
    endpoints.answered("b");
    assertEquals(List.of(1, 1), List.of(endpoints.choose(0), endpoints.choose(0)));
  }

  @Test
  void spreadsTheWorkersOfAClient() {
    assertNotEquals(
        endpoints.address(endpoints.nextStart()), endpoints.address(endpoints.nextStart()));
  }
}
