import { Buffer } from 'node:buffer';
import type { ResolveGroupRequest } from '@seriatim/protocol';
import {
  type Check,
  choice,
  encodable,
  list,
  nested,
  object,
  optional,
  text,
} from '../contracts/arguments.ts';
import { textOrBytes, word } from '../contracts/request-checks.ts';

/** How a waiting group continues. */
export type GroupResolution =
  /** Delivers the head again, and forgets its failures. */
  | { readonly type: 'retry' }
  /** Settles the head, and continues after it. */
  | { readonly type: 'skip' }
  /** Delivers this in place of the head, in this subscription only. */
  | {
      readonly type: 'replace';
      readonly value: string | Uint8Array;
      readonly key?: string | Uint8Array | undefined;
      readonly headers?:
        | readonly { readonly name: string; readonly value: string | Uint8Array }[]
        | undefined;
    }
  /** Settles all stored messages of the group. */
  | { readonly type: 'discard' };

/** In the order of their numbers in the API, from 1. */
const RESOLUTIONS = ['retry', 'skip', 'replace', 'discard'] as const;

/** Checks text or bytes, and copies them as bytes. */
export const content: Check<Uint8Array> = encodable((value, field) =>
  Buffer.from(bytesOf(textOrBytes(value, field))),
);
const TYPE = word(choice(...RESOLUTIONS));
const REPLACEMENT = nested<Extract<GroupResolution, { type: 'replace' }>>({
  type: choice('replace'),
  value: content,
  key: optional(content),
  headers: optional(list(nested({ name: encodable(text), value: content }))),
});

/** Checks and copies a resolution. */
export const RESOLUTION: Check<GroupResolution> = (value, field) => {
  const type = TYPE(object(value, field)['type'], `${field}.type`);
  return type === 'replace' ? REPLACEMENT(value, field) : nested({ type: () => type })(value, field);
};

/** A resolution as requests have it. */
export const resolutionFields = (
  group: string,
  resolution: GroupResolution,
): Pick<ResolveGroupRequest, 'resolution' | 'replacement'> => ({
  resolution: RESOLUTIONS.indexOf(resolution.type) + 1,
  replacement: replacementOf(group, resolution),
});

function replacementOf(group: string, resolution: GroupResolution): ResolveGroupRequest['replacement'] {
  if (resolution.type !== 'replace') return null;
  const { key = '', value, headers = [] } = resolution;
  return {
    key: bytesOf(key),
    value: bytesOf(value),
    messageGroup: group,
    producerTimestampMs: 0,
    headers: headers.map((header) => ({ name: header.name, value: bytesOf(header.value) })),
  };
}

function bytesOf(content: string | Uint8Array): Uint8Array {
  return typeof content === 'string' ? Buffer.from(content, 'utf8') : content;
}
