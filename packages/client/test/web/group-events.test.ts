import { expect, it } from 'vitest';
import { SeriatimError } from '../../src/contracts/error.ts';
import { GroupEvents } from '../../src/web/group-events.ts';

const RESET = 'event: reset\nid: 0:0\ndata: {"reason":"replaced"}\n\n';

it.for([
  { what: 'clears a page', code: 'UNKNOWN_TOPIC', after: '7:3', events: [RESET] },
  { what: 'does not clear a page again', code: 'UNKNOWN_TOPIC', after: '0:0', events: [] },
  { what: 'leaves a page as it is', code: 'PEER_UNREACHABLE', after: '7:3', events: [] },
])('$what, and fails, if all reads fail with $code', async ({ code, after, events }) => {
  const error = new SeriatimError(code, 'no node of the cluster answers');
  const reader = { read: () => ({ [Symbol.asyncIterator]: () => ({ next: () => Promise.reject(error) }) }) };
  const written: string[] = [];
  const response = { isOpen: true, write: async (text: string) => void written.push(text) };
  await expect(new GroupEvents(reader, response).serve({ topic: 't', group: 'g', after })).rejects.toBe(
    error,
  );
  expect(written).toEqual(events);
});

it.for([
  [{ id: 2n ** 63n + 1n }, 'data: {"id":9223372036854775809}'],
  ['a\u2028"b', 'data: "a\\u2028\\"b"'],
  [{ a: { tags: new Map() } }, 'event: skipped\ndata: {"sequence":1}', /a\.tags: .*no Map/],
  [{ rate: Number.NaN }, 'event: skipped\ndata: {"sequence":1}', /rate: .*no NaN/],
] as const)(
  'sends the result of `data` exactly, or reports its path: %#',
  async ([data, event, ...problems]) => {
    const written: string[] = [];
    const errors: string[] = [];
    const response = {
      isOpen: true,
      whileOpen: async (value: unknown) => value,
      write: async (text: string) => void written.push(text),
    };
    const reader = { read: () => [{ topic: 't', group: 'g', sequence: 1 }] };
    const onSkipped = ({ message }: SeriatimError) => void errors.push(message);
    await new GroupEvents(reader, response, onSkipped, () => data).serve({ topic: 't', group: 'g' });
    expect(written).toEqual([`${event}\n\n`]);
    expect(errors).toEqual(problems.map((problem) => expect.stringMatching(problem)));
  },
);
