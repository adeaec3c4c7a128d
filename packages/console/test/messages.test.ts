import { afterAll, describe, expect, it, vi } from 'vitest';

vi.stubGlobal('sessionStorage', { getItem: () => null, setItem: () => {} });
afterAll(() => void vi.unstubAllGlobals());
const { readPage } = await import('../src/messages.ts');
const { newestMessages } = await import('../src/newest-messages.ts');

const { signal } = new AbortController();
const range = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, at) => from + at);

/** A node with one partition. All offsets below `highWatermark` are deleted, except `stored`. */
function serve(stored: readonly number[], highWatermark: number): void {
  vi.stubGlobal('fetch', async (path: string, { body }: { body: string }) => {
    if (path === 'api/DescribeTopic')
      return Response.json({ partitions: [{ topic: 't', partition: 0, lowWatermark: 0, highWatermark }] });
    const columns = { partition: 0, runOffsets: [], runSequences: [], runTimestampsMs: [] };
    const responses = stored
      .filter((offset) => offset >= JSON.parse(body).offset)
      .map((baseOffset) => ({ ...columns, baseOffset, runLengths: [1], messages: [{}] }));
    responses.push({ ...columns, baseOffset: highWatermark, runLengths: [], messages: [] });
    return new Response(responses.map((response) => JSON.stringify(response)).join('\n'));
  });
}

describe.each([
  ['a topic', () => newestMessages('t', signal)],
  ['a partition', () => readPage('t', { type: 'newest', partition: 0 }, signal)],
])('the newest messages of %s', (_, read) => {
  it.each([
    ['are the last ones', range(0, 100), 100, range(75, 100)],
    ['lie before the deleted ones', range(0, 100), 1_000, range(75, 100)],
    ['lie between the deleted ones', [3, 74, 75, 99], 100, [3, 74, 75, 99]],
    ['are searched in 10,000 offsets', range(0, 100), 10_090, range(90, 100)],
    ['are none in an empty one', [], 0, []],
  ])('%s', async (_, stored, highWatermark, wanted) => {
    serve(stored, highWatermark);
    expect((await read()).messages.map(({ offset }) => offset)).toEqual(wanted);
  });
});
