import { SeriatimError } from '../../contracts/error.ts';
import { conversionOf } from './conversion.ts';
import { contentOf, type JsonTree } from './json-tree.ts';
import { type Links, linkElements, linkFields } from './links.ts';

const NO_LINKS: Links = new Map();

/** A stored state, and what a type has made of it. */
export interface Reading {
  readonly stored: JsonTree;
  readonly read: JsonTree;
}

/** What a stored value has, and the type's reading of it has not. */
interface Hidden {
  readonly first: Origin;
  /** True if the type has converted a number in it. */
  readonly hasNumber: boolean;
}

/** Where a read part comes from. */
interface Origin {
  readonly stored: JsonTree;
  readonly parent: Origin | undefined;
  /** In the stored parent. */
  readonly key: string;
  /** The read part for each stored one, after {@link Origins.open}. */
  links?: Links;
  /** Null: nothing. */
  hidden?: Hidden | null;
}

/**
 * Links each part of a state that a type has read to the stored part that it comes from. It does so
 * level by level, because a step leaves most of a large state alone.
 */
export class Origins {
  readonly #origins = new Map<JsonTree, Origin>();

  constructor(readings: readonly Reading[]) {
    for (const { read, stored } of readings) {
      this.#origins.set(read, { stored, parent: undefined, key: '' });
      // A handler's own object can turn up anywhere.
      if (read.source !== undefined) this.hiddenIn(read);
    }
  }

  /** Undefined: the type has added the part, or its parent is exactly as it is stored, or not open. */
  storedOf(read: JsonTree | undefined): JsonTree | undefined {
    return read && this.#origins.get(read)?.stored;
  }

  /** The name under which the part is stored. */
  storedKeyOf(read: JsonTree | undefined): string | undefined {
    return read && this.#origins.get(read)?.key;
  }

  /** True if the part's text is not the stored one. */
  differs(read: JsonTree): boolean {
    return (this.storedOf(read) ?? read).json !== read.json;
  }

  /** Links the parts of `read`, and gives the read part for each stored one. */
  open(read: JsonTree): Links {
    const parent = this.#origins.get(read);
    if (parent === undefined || !this.differs(read) || read.shape === 'leaf') return NO_LINKS;
    if (parent.links !== undefined) return parent.links;
    const { stored } = parent;
    const hasNames = read.shape === 'object' && stored.shape === 'object';
    parent.links = hasNames ? linkFields(read, stored) : linkElements(read, stored);
    for (const [key, part] of stored.parts) {
      const own = parent.links.get(part);
      if (own !== undefined) this.#origins.set(own, { stored: part, parent, key });
    }
    return parent.links;
  }

  /** What is lost unless the new state is linked to this part. */
  hiddenIn(read: JsonTree): Hidden | undefined {
    const origin = this.#origins.get(read);
    if (origin === undefined || !this.differs(read)) return undefined;
    if (origin.hidden !== undefined) return origin.hidden ?? undefined;
    const { stored } = origin;
    const found: Hidden[] = [];
    const conversion =
      read.shape === 'leaf' || read.shape !== stored.shape ? conversionOf(stored, read) : 'spelling';
    if (conversion !== 'spelling') found.push({ first: origin, hasNumber: conversion === 'number' });
    const links = this.open(read);
    for (const [key, part] of read.shape === 'leaf' ? [] : stored.parts) {
      const own = links.get(part);
      const hidden = own
        ? this.hiddenIn(own)
        : { first: { stored: part, parent: origin, key }, hasNumber: false };
      if (hidden !== undefined) found.push(hidden);
    }
    origin.hidden = found[0]
      ? { first: found[0].first, hasNumber: found.some((one) => one.hasNumber) }
      : null;
    return origin.hidden ?? undefined;
  }

  /** The path of the first field that the part hides, from the state's root. */
  hiddenPath(read: JsonTree | undefined): string | undefined {
    const first = read && this.hiddenIn(read)?.first;
    return first && pathOf(first);
  }

  /** The content of a read part, with the stored values in it. */
  inputOf(read: JsonTree): string {
    const withStored = (part: JsonTree): JsonTree => {
      if (part.shape === 'leaf') return this.storedOf(part) ?? part;
      const parts = new Map(Array.from(part.parts, ([key, inner]) => [key, withStored(inner)]));
      return { shape: part.shape, json: undefined, text: '', parts };
    };
    return contentOf(withStored(read));
  }

  /** For a part whose fate is unclear. Throws INVALID_MESSAGE if it hides something. */
  refuseLoss(read: JsonTree | undefined): void {
    const path = this.hiddenPath(read);
    if (path === undefined) return;
    const problem = `the stored field ${path} would be lost: the state's type does not keep it, and it is unclear what has become of its record`;
    const remedy = 'give such records a field "id", run a worker that knows the field, or replace the state';
    throw new SeriatimError('INVALID_MESSAGE', `${problem}; ${remedy}`);
  }

  /** For parts that read alike, and that might be mixed up. Throws unless they are stored alike. */
  checkInterchangeable(parts: readonly JsonTree[]): void {
    const forms = new Set(parts.map((read) => contentOf(this.storedOf(read) ?? read)));
    if (forms.size > 1) for (const read of parts) this.refuseLoss(read);
  }
}

function pathOf({ parent, key }: Origin): string {
  if (parent === undefined) return '';
  const path = pathOf(parent);
  return parent.stored.shape === 'array' ? `${path}[${key}]` : `${path}${path && '.'}${key}`;
}
