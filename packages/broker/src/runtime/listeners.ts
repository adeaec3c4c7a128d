/** Lets a part report an event to parts that are made later, without knowing them. */
export class Listeners<Values extends readonly unknown[] = []> {
  readonly #listeners = new Set<(...values: Values) => void>();

  /** The returned function removes the listener. */
  add(listener: (...values: Values) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Calls the listeners in the order in which they were added. */
  notify(...values: Values): void {
    for (const listener of this.#listeners) listener(...values);
  }
}
