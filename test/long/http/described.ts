/** A client that checks each answer against the OpenAPI description in the repository. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { z } from 'zod';
import { repository } from '../../support/source-files.ts';

interface Described {
  readonly headers?: Record<string, object>;
  readonly content?: Record<string, { readonly schema?: Schema }>;
}

interface Schema {
  readonly $ref?: string;
  readonly anyOf?: readonly Schema[];
}

interface Operation {
  readonly parameters: readonly { readonly $ref: string }[];
  readonly responses: Record<string, Described>;
}

export const DESCRIPTION: {
  readonly paths: Record<string, Record<string, Operation>>;
  readonly components: {
    readonly schemas: Record<string, object>;
    readonly parameters: Record<string, { readonly name: string; readonly in: string }>;
  };
} = JSON.parse(readFileSync(join(repository, 'docs/reference/openapi.json'), 'utf8'));

export const nameOf = (reference: string): string => reference.slice(reference.lastIndexOf('/') + 1);

/** Fails if the value does not fit the schema, or has a field that the schema lacks. */
export function expectSchema(name: string, value: unknown): void {
  const $defs = JSON.parse(JSON.stringify(DESCRIPTION.components.schemas), (key, one) => {
    if (key === '$ref') return `#/$defs/${nameOf(one)}`;
    return one?.type === 'object' ? { ...one, additionalProperties: false } : one;
  });
  const { error } = z.fromJSONSchema({ ...$defs[name], $defs }).safeParse(value);
  expect(error?.issues, JSON.stringify(value)).toBeUndefined();
}

/** Like `fetch`. The description must name the answer's status, and be true of its content. */
export async function fetchDescribed(url: string, init: RequestInit = {}): Promise<Response> {
  const response = await fetch(url, init);
  const { pathname } = new URL(url);
  const [, item = {}] =
    Object.entries(DESCRIPTION.paths).find(([path]) =>
      new RegExp(`^${path.replace(/\{\w+\}/g, '[^/]+')}$`).test(pathname),
    ) ?? [];
  const described = item[(init.method ?? 'GET').toLowerCase()]?.responses[response.status];
  expect(described, `${pathname} with status ${response.status}`).toBeDefined();
  for (const name of Object.keys(described?.headers ?? {}))
    expect(response.headers.has(name), name).toBe(true);
  const type = response.headers.get('content-type');
  expect(Object.keys(described?.content ?? {})).toEqual(type === null ? [] : [type]);
  const { $ref, anyOf = [] } = described?.content?.[type ?? '']?.schema ?? {};
  if ($ref === undefined && anyOf.length === 0) return response;
  const body = (await response.clone().json()) as object;
  // A call's 504 is an Unanswered if the message is stored, and else a Refusal.
  expectSchema(nameOf($ref ?? anyOf['receipt' in body ? 0 : 1]?.$ref ?? ''), body);
  return response;
}

/** One server-sent event. */
export interface ServerEvent {
  readonly type: string;
  readonly data: Record<string, unknown>;
}

const EVENT_SCHEMAS: Record<string, string> = {
  message: 'MessageEvent',
  gap: 'GapEvent',
  reset: 'ResetEvent',
  error: 'Refusal',
};

/** Reads an event stream by the rules of an EventSource, but does not connect again. */
export class Follower {
  /** All but the events `position`. */
  readonly events: ServerEvent[] = [];
  lastEventId = '';
  /** Resolves when the node has ended the stream, and rejects if the stream breaks. */
  readonly ended: Promise<void>;
  readonly #controller = new AbortController();

  constructor(url: string, headers: Record<string, string> = {}) {
    this.ended = this.#read(url, headers).catch((error: unknown) => {
      if (!this.#controller.signal.aborted) throw error;
    });
  }

  get values(): unknown[] {
    return this.events.filter(({ type }) => type === 'message').map(({ data }) => data['value']);
  }

  close(): void {
    this.#controller.abort();
  }

  async #read(url: string, headers: Record<string, string>): Promise<void> {
    const response = await fetchDescribed(url, { headers, signal: this.#controller.signal });
    expect(response.status).toBe(200);
    let text = '';
    for await (const chunk of response.body?.pipeThrough(new TextDecoderStream()) ?? []) {
      const blocks = (text + chunk).replace(/\r\n?/g, '\n').split('\n\n');
      text = blocks.pop() ?? '';
      for (const block of blocks) this.#dispatch(block);
    }
  }

  #dispatch(block: string): void {
    const lines = block.split('\n').map((line) => /^(\w*): ?(.*)$/.exec(line)?.slice(1) ?? ['broken', line]);
    const { id, event: type = 'message', data, broken } = Object.fromEntries(lines);
    expect(broken).toBeUndefined();
    this.lastEventId = id ?? this.lastEventId;
    if (type === 'position') {
      expect(data).toBe('{}');
      return;
    }
    expectSchema(EVENT_SCHEMAS[type] ?? type, JSON.parse(data));
    this.events.push({ type, data: JSON.parse(data) });
  }
}
