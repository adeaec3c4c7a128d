import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { readEvents } from '../../../packages/testkit/test/support/read-events.ts';
import { seriatim } from '../../support/command.ts';
import { newCluster } from '../../support/restored-cluster.ts';

it('each restore of a backup resets the readers whose messages it lacks, and no others', async () => {
  const { cluster, admin, endpoints, nodes, start } = await newCluster([1]);
  const backup = mkdtempSync(join(tmpdir(), 'seriatim-readers-'));
  onTestFinished(() => rmSync(backup, { recursive: true }));
  await start([], []);
  await admin.topics.create({ name: 't', partitions: 2, compress: 1 });
  const send = (value: string, ...groups: string[]) =>
    cluster.producer().send(
      't',
      groups.map((group) => ({ group, value })),
    );
  const [{ partition }] = await send('a', 'moved', 'cut', 'kept');
  expect(await seriatim(endpoints, 'backup', 'create', backup)).toMatchObject({ code: 0 });
  await admin.routes.move('t', ['moved'], 1 - partition);
  const changed = ['cut', 'moved', 'new'];
  await send('b', ...changed);
  const readers = [...changed, 'kept'].map((group) =>
    readEvents(cluster, { topic: 't', group, timeout: '2m' }),
  );
  const seen = () => readers.map(({ events }) => events.join());
  await expect.poll(seen).toEqual(['a,b', 'a,b', 'b', 'a']);

  for (const value of ['c', 'd']) {
    const after = readers[0].position;
    for (const { events } of readers) events.length = 0;
    await nodes[0].kill();
    nodes[0].wipe();
    await start([backup]);
    await send(value, ...changed);
    const again = `reset replaced,a,${value}`;
    await expect.poll(seen).toEqual([again, again, `reset replaced,${value}`, '']);
    // The new message has the route epoch and the sequence of the lost one.
    const { stdout } = await seriatim(
      endpoints,
      ...'read t --group cut --notices --with-id --until-end --after'.split(' '),
      after,
    );
    expect(
      stdout
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line)),
    ).toMatchObject([
      { reset: 'replaced' },
      { value: 'a', messageId: expect.stringMatching(/^\w{32}$/) },
      { value, position: readers[0].position },
    ]);
  }
  await send('e', 'kept');
  await expect.poll(() => readers[3].events).toEqual(['e']);
});
