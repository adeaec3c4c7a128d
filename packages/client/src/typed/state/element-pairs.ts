import type { Snapshot } from './snapshot.ts';

/** A value that more elements share says too little, and would make the search quadratic. */
const SHARERS_MAX = 16;
/** What an equal field counts for. Texts name things, while numbers are often equal by chance. */
const WEIGHTS = { id: 1_000, name: 3, other: 1 };
/** Decides between elements that are equally similar. */
const SAME_INDEX_WEIGHT = 0.01;

/** Finds out which element of an earlier list each element of a later list was made from. */
export class ElementPairs {
  readonly #earlier: readonly Snapshot[];
  readonly #later: readonly Snapshot[];
  readonly #pairs = new Map<number, number>();
  /** The indexes of the elements that have no partner yet. */
  readonly #openEarlier: Set<number>;
  readonly #openLater: Set<number>;

  constructor(earlier: readonly Snapshot[], later: readonly Snapshot[]) {
    this.#earlier = earlier;
    this.#later = later;
    this.#openEarlier = new Set(earlier.keys());
    this.#openLater = new Set(later.keys());
  }

  /** The index in the earlier list, by the index in the later one. */
  get pairs(): ReadonlyMap<number, number> {
    return this.#pairs;
  }

  /** Records where an element is from; undefined: from outside the earlier list. */
  pair(later: number, earlier: number | undefined): void {
    this.#openLater.delete(later);
    if (earlier === undefined) return;
    this.#openEarlier.delete(earlier);
    this.#pairs.set(later, earlier);
  }

  /** Pairs equal elements, and then the most similar ones. */
  pairByContent(): void {
    this.#pairEqual();
    if (this.#openLater.size > 0 && this.#openEarlier.size > 0) this.#pairSimilar();
  }

  /** Pairs an element with the one that followed its predecessor, if they are alike. */
  pairByPlace(): void {
    let next = 0;
    for (const [at, element] of this.#later.entries()) {
      const candidate = this.#openEarlier.has(next) ? this.#earlier[next] : undefined;
      if (candidate !== undefined && this.#openLater.has(at) && isAlike(candidate, element))
        this.pair(at, next);
      next = (this.#pairs.get(at) ?? next - 1) + 1;
    }
  }

  #pairEqual(): void {
    for (const at of this.#openLater) {
      if (this.#openEarlier.has(at) && this.#earlier[at]?.content === this.#later[at]?.content)
        this.pair(at, at);
    }
    const byContent = new Map<string, number[]>();
    for (const at of [...this.#openEarlier].reverse())
      append(byContent, (this.#earlier[at] as Snapshot).content, at);
    for (const at of this.#openLater) {
      const equal = byContent.get((this.#later[at] as Snapshot).content)?.pop();
      if (equal !== undefined) this.pair(at, equal);
    }
  }

  #pairSimilar(): void {
    const sharers = new Map<string, number[]>();
    for (const [at, element] of this.#earlier.entries())
      for (const { text } of traitsOf(element)) append(sharers, text, at);
    const candidates = [...this.#openLater].flatMap((at) => this.#candidatesFor(at, sharers));
    for (const { later, earlier } of candidates.sort((a, b) => b.score - a.score))
      if (this.#openLater.has(later) && this.#openEarlier.has(earlier)) this.pair(later, earlier);
  }

  /** A candidate shares an id or a name that no other element has, or differs in no name. */
  #candidatesFor(later: number, sharers: ReadonlyMap<string, readonly number[]>): Candidate[] {
    const element = this.#later[later] as Snapshot;
    const scores = new Map<number, number>();
    const named = new Set<number>();
    for (const { text, kind } of traitsOf(element)) {
      const list = sharers.get(text) ?? [];
      if (list.length > SHARERS_MAX) continue;
      for (const at of list) {
        scores.set(at, (scores.get(at) ?? 0) + WEIGHTS[kind] / list.length);
        if (list.length === 1 && kind !== 'other') named.add(at);
      }
    }
    return [...scores].flatMap(([earlier, score]) => {
      const candidate = this.#earlier[earlier] as Snapshot;
      if (isAnother(candidate, element)) return [];
      if (!named.has(earlier) && differsInText(candidate, element)) return [];
      return { later, earlier, score: score + (earlier === later ? SAME_INDEX_WEIGHT : 0) };
    });
  }
}

interface Candidate {
  readonly later: number;
  readonly earlier: number;
  readonly score: number;
}

/** The field `id`, if it is a number or a text that is not empty. */
export function idOf({ parts }: Snapshot): string | undefined {
  const id = parts.get('id')?.source;
  return typeof id === 'number' || (typeof id === 'string' && id !== '') ? `${id}` : undefined;
}

/** True if both have an id, and these differ. */
export function isAnother(earlier: Snapshot, later: Snapshot): boolean {
  const [before, after] = [idOf(earlier), idOf(later)];
  return before !== undefined && after !== undefined && before !== after;
}

/** The fields of `earlier` that `later` has with the same content. */
export function equalFields(earlier: Snapshot, later: Snapshot): string[] {
  return [...earlier.parts].flatMap(([key, { content }]) =>
    later.parts.get(key)?.content === content ? key : [],
  );
}

/** How many ids and names the two have in common. */
export function sharedNames(earlier: Snapshot, later: Snapshot): number {
  const texts = new Set(traitsOf(earlier).map(({ text }) => text));
  return traitsOf(later).filter(({ text, kind }) => kind !== 'other' && texts.has(text)).length;
}

export function append<Key, Value>(lists: Map<Key, Value[]>, key: Key, value: Value): void {
  const list = lists.get(key);
  if (list === undefined) lists.set(key, [value]);
  else list.push(value);
}

/** Each field with its value. A *name* is a text, or an object or array that is not empty. */
function traitsOf(element: Snapshot): { text: string; kind: keyof typeof WEIGHTS }[] {
  const id = idOf(element);
  return [...element.parts].map(([key, part]) => {
    if (key === 'id' && id !== undefined) return { text: `id ${id}`, kind: 'id' };
    const kind = isText(part) || part.parts.size > 0 ? 'name' : 'other';
    return { text: `${key.length}:${key}${part.content}`, kind };
  });
}

function isAlike(earlier: Snapshot, later: Snapshot): boolean {
  if (later.shape === 'leaf' || later.shape !== earlier.shape || isAnother(earlier, later)) return false;
  return !differsInText(earlier, later) || 2 * equalFields(earlier, later).length >= earlier.parts.size;
}

function differsInText(earlier: Snapshot, later: Snapshot): boolean {
  return [...earlier.parts].some(
    ([key, part]) => isText(part) && later.parts.get(key)?.content !== part.content,
  );
}

const isText = ({ source }: Snapshot): boolean => typeof source === 'string';
