import { expect, it } from 'vitest';
import { ManualClock } from '../../../testkit/test/support/manual-clock.ts';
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

it('gives no image if the answer with a page was lost', async () => {
  const { read } = open(30);
  expect(await collectPages((page) => read(page).then(() => read(page)))).toBeNull();
});

it('refuses a ninth reader until the others have expired', async () => {
  const { clock, chunks, read } = open(20);
  for (const reader of 'abcdefgh') await read(0, reader);
  await expect(read(0)).rejects.toMatchObject({ code: 'OVERLOADED' });
  clock.advance(30_000);
  expect(await collectPages(read)).toEqual(chunks);
});
