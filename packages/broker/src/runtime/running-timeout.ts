/** Parts that a timeout is counted in. */
const PARTS = 4;

/**
 * Calls `run` after `milliseconds`, but hardly counts time in which the event loop stalled. After a
 * stall, timers run before sockets are read. With a normal timer, an answer that has already
 * arrived would be too late. Here a stall counts as one part at most.
 *
 * Returns a function that cancels.
 */
export function runningTimeout(milliseconds: number, run: () => void): () => void {
  let parts = 0;
  const timer = setInterval(() => {
    if (++parts < PARTS) return;
    clearInterval(timer);
    run();
  }, milliseconds / PARTS);
  return () => clearInterval(timer);
}
