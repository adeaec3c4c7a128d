import type { Order, Target } from './outbox-scene.ts';

/**
 * Throws unless each step's emits are all stored, once, and in order for each source group and
 * target. `emits` has each target's messages in their order. An order that may not be stored must
 * have all of its emits, or none.
 */
export function checkEmitted(
  orders: readonly (Order & { readonly isStored: boolean })[],
  emits: readonly (Target & { readonly id: number })[],
): void {
  const stored = new Set<string>();
  const last = new Map<string, number>();
  for (const { topic, group, id } of emits) {
    const emit = `emit ${id} to ${topic}/${group}`;
    if (stored.has(emit)) throw new Error(`stored once: ${emit} is stored twice`);
    stored.add(emit);
    const way = `${orders[id]?.group} ${topic}/${group}`;
    if (id < (last.get(way) ?? 0)) throw new Error(`order: ${emit} comes after emit ${last.get(way)}`);
    last.set(way, id);
  }
  for (const { id, isStored, targets } of orders) {
    const missing = targets
      .map(({ topic, group }) => `emit ${id} to ${topic}/${group}`)
      .filter((emit) => !stored.has(emit));
    if (missing.length > 0 && (isStored || missing.length < targets.length))
      throw new Error(`no loss: ${missing[0]} is missing`);
  }
}
