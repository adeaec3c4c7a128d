/** Works on the items in their order, on so many at once. After a failure, it begins no more. */
export async function inParallel<T>(
  atOnce: number,
  items: readonly T[],
  work: (item: T, at: number) => Promise<unknown>,
): Promise<void> {
  const waiting = items.entries();
  let hasFailed = false;
  const takeTurns = async (): Promise<void> => {
    for (const [at, item] of waiting) if (!hasFailed) await work(item, at);
  };
  await Promise.all(Array.from({ length: atOnce }, takeTurns)).catch((error) => {
    hasFailed = true;
    throw error;
  });
}
