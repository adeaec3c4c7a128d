package seriatim.client;

import java.util.concurrent.CountDownLatch;

/** One wait for the earlier sends. The lock of the queues guards it. */
final class Flush {
  final LostSends lost = new LostSends();

  /** Opens when the futures of the earlier sends are done. */
  final CountDownLatch done = new CountDownLatch(1);

  /** The number of the last send before the flush. */
  final long lastNumber;

  int unsettled;

  Flush(long lastNumber, int unsettled) {
    this.lastNumber = lastNumber;
    this.unsettled = unsettled;
  }
}
