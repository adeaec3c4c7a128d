export const RECENT_NAMES_MAX = 10_000;

/**
 * A cache by the names of topics or subscriptions, which come and go while a client lives. It keeps
 * the names that were set last.
 */
export class RecentMap<Value> extends Map<string, Value> {
  override set(name: string, value: Value): this {
    this.delete(name);
    if (this.size >= RECENT_NAMES_MAX) this.delete(this.keys().next().value as string);
    return super.set(name, value);
  }
}
