import { expect, it } from 'vitest';
import { MANUAL_TURNS, ManualClock, settle } from '../../../testkit/test/support/manual-clock.ts';
import { collectPages, ImagePages } from '../../src/backup/image-pages.ts';

function open(length: number) {
  const clock = new ManualClock();
  const pages = new ImagePages(clock);
  const chunks = Array.from({ length }, (_, at) => Buffer.of(at));
  const read = async (page: number, reader = '') =>
    pages.read({ image: () => chunks }, { shard: 2, reader, page });
  return { clock, chunks, read };
}

it.each([1, 8, 20])('hands out an image of %i chunks', async (length) => {
  const { chunks, read } = open(length);
  expect(await collectPages(read)).toEqual(chunks);
});

it('makes the chunks of a page in several turns if they take long', async () => {
  const clock = new ManualClock(MANUAL_TURNS);
  let made = 0;
  function* image(): Generator<Uint8Array> {
    for (; made < 3; clock.time += 5) yield Buffer.of(made++);
  }
  const pages = new ImagePages(clock);
  const collected = collectPages((page) => pages.read({ image }, { shard: 2, reader: '', page }));
  await settle();
  expect(made).toBe(2);
  for (let turn = 0; turn < 3; turn++) {
    clock.turn();
    await settle();
  }
  expect(await collected).toEqual([0, 1, 2].map((byte) => Buffer.of(byte)));
});

it('gives no image if the answer with a page was lost', async () => {
  const { read } = open(30);
  expect(await collectPages((page) => read(page).then(() => read(page)))).toBeNull();
});

/** Each snapshot has 20 chunks with its own number. */
function openChanging() {
  const clock = new ManualClock();
  const pages = new ImagePages(clock);
  let snapshots = 0;
  const image = () => new Array<Uint8Array>(20).fill(Buffer.of(++snapshots));
  return { clock, read: (page: number) => pages.read({ image }, { shard: 2, reader: '', page }) };
}

it.each([0, 1])('gives one snapshot if the reader uses answer %i of two for page 0', async (used) => {
  const { read } = openChanging();
  const answers = await Promise.all([read(0), read(0)]);
  const image = await collectPages(async (page) => (page === 0 ? answers[used] : null) ?? read(page));
  expect(image).toEqual(new Array(20).fill(Buffer.of(1)));
});

it('keeps an image that is being read for longer than 30 s after page 0 was repeated', async () => {
  const { clock, read } = openChanging();
  const image = await collectPages(async (page) => {
    clock.advance(20_000);
    if (page === 0) void read(0);
    return read(page);
  });
  expect(image).toHaveLength(20);
});

it('does not keep an image whose later page was repeated while it was being made', async () => {
  const { clock, read } = openChanging();
  await read(0);
  const answers = await Promise.all([read(1), read(1)]);
  // The time slice has a timer of its own.
  clock.advance(1);
  expect([...answers.map(({ length }) => length), clock.timers]).toEqual([0, 0, 0]);
});

it('counts the readers whose pages are being made', async () => {
  const { read } = open(20);
  const first = [...'abcdefgh'].map((reader) => read(0, reader));
  await expect(read(0)).rejects.toMatchObject({ code: 'OVERLOADED' });
  await Promise.all(first);
});

it('refuses a ninth reader until the others have expired', async () => {
  const { clock, chunks, read } = open(20);
  for (const reader of 'abcdefgh') await read(0, reader);
  await expect(read(0)).rejects.toMatchObject({ code: 'OVERLOADED' });
  clock.advance(30_000);
  expect(await collectPages(read)).toEqual(chunks);
});
