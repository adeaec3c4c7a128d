/** Each caller awaits one call after another for `seconds`. Returns the calls per second. */
export async function closedLoop(
  callers: number,
  seconds: number,
  call: () => Promise<unknown>,
): Promise<number> {
  const start = performance.now();
  let calls = 0;
  const caller = async (): Promise<void> => {
    do {
      await call();
      calls++;
    } while (performance.now() < start + seconds * 1000);
  };
  await Promise.all(Array.from({ length: callers }, caller));
  return (1000 * calls) / (performance.now() - start);
}
