/** Compression would shrink one repeated value to nothing. So a load's values differ. */
import { randomBytes } from 'node:crypto';

/** Larger than any batch, so that no codec sees a value twice. KafkaClient.java has the same. */
const POOL_BYTES = 16 * 1024 * 1024;

const pools = new Map<number, () => Buffer>();

/** Gives values that no codec can shrink. */
export function randomValues(bytes: number): () => Buffer {
  let values = pools.get(bytes);
  if (values === undefined) {
    const pool = randomBytes(POOL_BYTES);
    const length = Math.floor(pool.length / bytes);
    values = cycle(Array.from({ length }, (_, at) => pool.subarray(at * bytes, (at + 1) * bytes)));
    pools.set(bytes, values);
  }
  return values;
}

/** Gives the items in their order, again and again. */
export function cycle<Item>(items: readonly Item[]): () => Item {
  let next = 0;
  return () => items[next++ % items.length] as Item;
}
