package seriatim.client;

import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;

import org.junit.jupiter.api.Test;

class ReplyWaitsTest {
  @Test
  void doesNotRememberEachSubscriptionThatWasCalled() {
    var waits = new ReplyWaits(null);
    ReplyLine first = waits.line("t", "s");
    assertSame(first, waits.line("t", "s"));
    for (int index = 0; index < ReplyWaits.LINES_MAX; index++) {
      waits.line("t", "s" + index);
    }
    assertNotSame(first, waits.line("t", "s"));
  }
}
