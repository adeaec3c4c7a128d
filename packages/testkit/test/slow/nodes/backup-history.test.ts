/** A history of backups in a bucket, of whole nodes in virtual time. */
import { gunzipSync, gzipSync } from 'node:zlib';
import {
  type BackupSource,
  type BackupStore,
  createBackup,
  listBackups,
  openBackup,
  verifyBackup,
} from '@seriatim/broker/internal';
import type { Cluster } from '@seriatim/client';
import { expect, it, onTestFinished, vi } from 'vitest';
import { memoryBucket } from '../../support/memory-bucket.ts';
import { onThreeNodes } from '../../support/node-scenario.ts';

const HOUR = 3_600_000;
const LONG = { keepMs: 1_000 * HOUR };
type Objects = Map<string, Uint8Array>;

function shopOf(cluster: Cluster) {
  const objects: Objects = new Map();
  const clock = { now: 0, nodeError: 0 };
  const now = vi.spyOn(Date, 'now').mockImplementation(() => clock.now);
  onTestFinished(() => now.mockRestore());
  const source: BackupSource = async (name, request) => {
    const answer = await cluster.retrying(name, {}, ({ connection }) =>
      connection.call(name, request, 5_000),
    );
    if (name !== 'TakeCut') return answer;
    clock.now += HOUR;
    return { ...answer, timeMs: clock.now + clock.nodeError };
  };
  const bucket = memoryBucket(objects);
  const producer = cluster.producer();
  const backUp = (options: Parameters<typeof createBackup>[3], store: BackupStore = bucket) =>
    createBackup(source, store, undefined, options);
  const send = () => producer.send('orders', { group: 'g', value: 'x' });
  /** Makes backups an hour apart, each with one more message. */
  const grow = async (runs: number, options: Parameters<typeof backUp>[0]): Promise<void> => {
    for (let run = 0; run < runs; run++) await send().then(() => backUp(options));
  };
  return { cluster, objects, clock, bucket, backUp, send, grow };
}

const withShop = (scenario: (shop: ReturnType<typeof shopOf>) => Promise<void>): Promise<void> =>
  onThreeNodes(async (_, connect) => {
    const cluster = connect();
    const { topics } = cluster.admin;
    for (const { name } of await topics.list()) {
      for (const one of await cluster.admin.subscriptions.list())
        await cluster.admin.subscriptions.delete(one.topic, one.name);
      await topics.delete(name);
    }
    await topics.create({ name: 'orders', partitions: 1 });
    await scenario(shopOf(cluster));
  });

/** Verifies each listed backup, and returns the number of its messages. */
async function messagesIn(objects: Objects): Promise<number[]> {
  const counts: number[] = [];
  for (const { timeMs } of await listBackups(memoryBucket(objects))) {
    const { topics } = await verifyBackup(memoryBucket(objects), { atMs: timeMs });
    expect(topics.flatMap(({ problems }) => problems)).toEqual([]);
    counts.push(topics[0]?.messages ?? 0);
  }
  return counts;
}

async function expectNoWaste(objects: Objects): Promise<void> {
  const unread = new Set(objects.keys());
  const bucket = memoryBucket(objects, (request) => unread.delete(request.replace('get ', '')));
  for (const { timeMs } of await listBackups(bucket)) await verifyBackup(bucket, { atMs: timeMs });
  expect([...unread]).toEqual([]);
}

const keysOf = (objects: Objects, end: string): string[] =>
  [...objects.keys()].filter((key) => key.endsWith(end));

it('keeps a deleted topic until its last backup expires, and names it both times', () =>
  withShop(async ({ cluster, objects, backUp, grow }) => {
    await grow(2, {});
    await grow(1, LONG);
    await cluster.admin.topics.delete('orders');
    await cluster.admin.topics.create({ name: 'orders', partitions: 1 });
    expect(await backUp({})).toMatchObject({ droppedTopics: ['orders'], backups: 4, removedBackups: 0 });
    expect(await messagesIn(objects)).toEqual([1, 2, 3, 0]);
    await backUp({ keepMs: HOUR });
    expect(await messagesIn(objects)).toEqual([3, 0, 0]);
    expect((await backUp({ keepMs: 1 })).notes[0]).toContain('topic "orders" has expired');
    expect(await messagesIn(objects)).toEqual([0, 0]);
    await expectNoWaste(objects);
  }));

it('keeps the only copy of a deleted topic for 7 days without keepMs, and thins out the rest', () =>
  withShop(async ({ cluster, objects, backUp, grow }) => {
    await grow(6, {});
    await cluster.admin.topics.delete('orders');
    for (let hour = 0; hour < 7 * 24; hour++) await backUp({});
    const counts = await messagesIn(objects);
    expect(counts).toContain(6);
    expect(counts.length).toBeLessThan(50);
    for (let hour = 0; hour < 5 * 24; hour++) await backUp({});
    expect(await messagesIn(objects)).not.toContain(6);
    await expectNoWaste(objects);
  }));

it('removes nothing without keepMs from a history that has had one, however short it was', () =>
  withShop(async ({ backUp }) => {
    await backUp({ keepMs: 1 });
    for (let hour = 0; hour < 200; hour++) await backUp({});
    expect((await backUp({})).backups).toBe(202);
  }));

it('reads no segment and two manifests of a long history', () =>
  withShop(async ({ objects, backUp, send, grow }) => {
    await grow(20, LONG);
    await send();
    const requests: string[] = [];
    await backUp(
      { keepMs: 10 * HOUR },
      memoryBucket(objects, (request) => requests.push(request)),
    );
    expect(requests.filter((request) => /^get .*segment$/.test(request))).toEqual([]);
    expect(requests.filter((request) => request.startsWith('get history/'))).toHaveLength(2);
    expect(await messagesIn(objects)).toHaveLength(12);
    await expectNoWaste(objects);
  }));

it('replaces a missing segment, and with `repair` a damaged one, for the older backups too', () =>
  withShop(async ({ objects, backUp, grow }) => {
    await grow(3, LONG);
    const [missing = '', damaged = ''] = keysOf(objects, '.segment');
    objects.delete(missing);
    objects.set(damaged, new Uint8Array(objects.get(damaged)?.length ?? 0));
    expect((await backUp(LONG)).repaired).toEqual([`bucket/${missing} is missing`]);
    expect((await backUp({ repair: true })).repaired).toEqual([expect.stringContaining(damaged)]);
    expect(await messagesIn(objects)).toEqual([1, 2, 3, 3, 3]);
  }));

it('loses no backup with its catalog', () =>
  withShop(async ({ objects, grow }) => {
    await grow(2, LONG);
    objects.delete('manifest');
    await grow(1, {});
    objects.set('manifest', Uint8Array.of(1));
    expect(await messagesIn(objects)).toEqual([1, 2, 3]);
    await grow(1, {});
    expect(await messagesIn(objects)).toEqual([1, 2, 3, 4]);
  }));

it('keeps the other backups whole if the oldest and the newest manifest are damaged', () =>
  withShop(async ({ objects, bucket, grow }) => {
    await grow(5, { keepMs: HOUR });
    const [oldest = '', , newest = ''] = keysOf(objects, '.manifest');
    for (const key of [oldest, newest]) objects.set(key, Uint8Array.of(1));
    await grow(1, {});
    expect((await verifyBackup(bucket, { atMs: 4 * HOUR })).topics).toMatchObject([{ messages: 4 }]);
    await grow(1, { keepMs: 1 });
    expect(await messagesIn(objects)).toEqual([6, 7]);
    await expectNoWaste(objects);
  }));

it('does not call a backup damaged because the bucket fails', () =>
  withShop(async ({ objects, grow }) => {
    await grow(1, {});
    const failing = memoryBucket(objects, (request) => {
      if (request.endsWith('.segment')) throw new Error('no answer');
    });
    await expect(verifyBackup(failing)).rejects.toThrow('no answer');
  }));

it('finds the newest backup, and each one by its time, although a clock was wrong', () =>
  withShop(async ({ objects, clock, bucket, grow }) => {
    for (const hours of [0, 5_000, 0, -5_000]) {
      clock.nodeError = hours * HOUR;
      await grow(1, LONG);
    }
    expect(await messagesIn(objects)).toEqual([1, 2, 3, 4]);
    expect((await verifyBackup(bucket)).topics).toMatchObject([{ messages: 4 }]);
    const onNote = vi.fn();
    expect((await openBackup(bucket, { atMs: 2.5 * HOUR, onNote })).manifest.timeMs).toBe(HOUR);
    expect(onNote).toHaveBeenCalledWith(expect.stringContaining('A clock was wrong'));
    await expect(openBackup(bucket, { atMs: -6_000 * HOUR })).rejects.toThrow('the oldest is as of');
  }));

it('names the backup before a damaged manifest, and the repair', () =>
  withShop(async ({ objects, bucket, backUp, grow }) => {
    await grow(2, LONG);
    objects.set(keysOf(objects, '.manifest')[1] ?? '', Uint8Array.of(1));
    await expect(verifyBackup(bucket)).rejects.toThrow(/--at 1970-01-01T01:00:00.000Z.*create --repair`/);
    await backUp({ repair: true });
    expect((await verifyBackup(bucket)).topics).toMatchObject([{ messages: 2 }]);
  }));

it.each(['.manifest', '.image', '.segment'])(
  'says that a run removed the backup before a read of a %s',
  (end) =>
    withShop(async ({ cluster, objects, grow }) => {
      await grow(1, {});
      await cluster.admin.topics.delete('orders');
      await cluster.admin.topics.create({ name: 'orders', partitions: 1 });
      const overtaken = memoryBucket(objects, (request) => request.endsWith(end) && grow(3, { keepMs: 1 }));
      const verifying = verifyBackup(overtaken);
      const advice = /`backup create` removed .*T01:00.*--keep/;
      if (end === '.segment') expect((await verifying).advice).toMatch(advice);
      else await expect(verifying).rejects.toThrow(advice);
    }),
);

it('advises a repair only for the newest backup', () =>
  withShop(async ({ objects, bucket, grow }) => {
    await grow(2, LONG);
    for (const atMs of [HOUR, 2 * HOUR])
      objects.delete(`shards/${(await openBackup(bucket, { atMs })).manifest.partitions[0]?.image.name}`);
    const { advice } = await verifyBackup(bucket, { atMs: HOUR });
    expect(advice).toContain('later backups');
    expect(advice).not.toContain('--repair');
    expect((await verifyBackup(bucket)).advice).toContain('--repair');
  }));

it.each([{}, LONG])('advises a repair for a damaged meta image: %j', (options) =>
  withShop(async ({ objects, bucket, backUp, grow }) => {
    await grow(1, options);
    const { name, bytes } = (await openBackup(bucket)).manifest.meta;
    objects.set(`shards/${name}`, new Uint8Array(bytes));
    await expect(verifyBackup(bucket)).rejects.toThrow(/wrong checksum.*create --repair/);
    await backUp({ repair: true });
    expect((await verifyBackup(bucket)).topics).toMatchObject([{ messages: 1, problems: [] }]);
  }),
);

it('copies a partition again when its list of small segments has become too long', () =>
  withShop(async ({ objects, bucket, grow }) => {
    await grow(1, LONG);
    const [key = ''] = keysOf(objects, '.manifest');
    const kept = JSON.parse(gunzipSync(objects.get(key) ?? '').toString());
    const [copy] = kept.manifest.partitions;
    copy.segments = Array(4_095).fill(copy.segments[0]);
    objects.set(key, gzipSync(JSON.stringify(kept)));
    for (const segments of [4_096, 1, 2]) {
      await grow(1, LONG);
      expect((await openBackup(bucket)).manifest.partitions[0]?.segments.length).toBe(segments);
    }
    expect((await verifyBackup(bucket)).topics).toMatchObject([{ messages: 4, problems: [] }]);
  }));

it('copies only one such partition again in a run', () =>
  withShop(async ({ cluster, objects, bucket, grow }) => {
    await cluster.admin.topics.create({ name: 'mail', partitions: 1 });
    const mail = () => cluster.producer().send('mail', { group: 'g', value: 'x' });
    await mail();
    await grow(1, LONG);
    const [key = ''] = keysOf(objects, '.manifest');
    const kept = JSON.parse(gunzipSync(objects.get(key) ?? '').toString());
    for (const copy of kept.manifest.partitions) copy.segments = Array(4_096).fill(copy.segments[0]);
    objects.set(key, gzipSync(JSON.stringify(kept)));
    for (const counts of [
      [4_097, 1],
      [1, 2],
    ]) {
      await mail();
      await grow(1, LONG);
      const { partitions } = (await openBackup(bucket)).manifest;
      expect(partitions.map(({ segments }) => segments.length)).toEqual(counts);
    }
  }));

/** The run dies after it has written its segments and images. */
const dyingIn = (objects: Objects): BackupStore =>
  memoryBucket(objects, (request) => {
    if (request.startsWith('put history/')) throw new Error('killed');
  });

it.each([0, 2])('does not grow if every run after %i backups is killed', (runs) =>
  withShop(async ({ objects, backUp, send, grow }) => {
    await grow(runs, LONG);
    await send();
    for (let run = 0; run < 3; run++) {
      await expect(backUp(LONG, dyingIn(objects))).rejects.toThrow('killed');
      expect(keysOf(objects, '.segment')).toHaveLength(runs + 1);
    }
    await backUp(LONG);
    expect(await messagesIn(objects)).toHaveLength(runs + 1);
    await expectNoWaste(objects);
  }),
);

it.each([0, 2])('commits no paused run whose files a killed run has removed, after %i backups', (runs) =>
  withShop(async ({ objects: start, backUp, send, grow }) => {
    await grow(runs, LONG);
    await send();
    const die = (objects: Objects) => expect(backUp(LONG, dyingIn(objects))).rejects.toThrow('killed');
    await die(start);
    let total = 0;
    await backUp(
      LONG,
      memoryBucket(new Map(start), () => total++),
    );
    for (let at = 0; at < total; at++) {
      const objects = new Map(start);
      let requests = 0;
      const paused = memoryBucket(objects, () => requests++ === at && die(objects));
      await backUp(LONG, paused).catch(({ message }) => expect(message).toContain('another run'));
      expect((await backUp(LONG, memoryBucket(objects))).repaired).toEqual([]);
      await expectNoWaste(objects);
    }
  }),
);

const STARTS = [0, 3].flatMap((runs) => [undefined, 1].map((keepMs) => ({ runs, keepMs })));

it.each(STARTS)(
  'leaves each backup whole if a run dies, fails or is overtaken at any request: %j',
  ({ runs, keepMs }) =>
    withShop(async ({ objects: start, backUp, send, grow }) => {
      await grow(runs, { keepMs });
      await send();
      let total = 0;
      await backUp(
        { keepMs },
        memoryBucket(new Map(start), () => total++),
      );
      for (const fault of ['dies', 'fails', 1, 3] as const) {
        for (let at = 0; at < total; at++) {
          const objects = new Map(start);
          const another = () => backUp({ keepMs }, memoryBucket(objects));
          let requests = 0;
          let overtakerMs = 0;
          const disturbed = memoryBucket(objects, async () => {
            const isNow = fault === 'dies' ? requests++ >= at : requests++ === at;
            if (!isNow) return;
            if (typeof fault === 'string') throw new Error('no answer');
            for (let run = 0; run < fault; run++) overtakerMs = (await another()).timeMs;
          });
          await backUp({ keepMs }, disturbed).catch(({ message }) =>
            expect(message).toMatch(/no answer|another run|is missing/),
          );
          if (runs > 0 || keysOf(objects, 'manifest').length > 0) {
            await messagesIn(objects);
            expect((await openBackup(memoryBucket(objects))).manifest.timeMs).toBeGreaterThanOrEqual(
              overtakerMs,
            );
          }
          await another();
          expect((await messagesIn(objects)).at(-1)).toBe(runs + 1);
          await expectNoWaste(objects);
        }
      }
    }),
);
