/** `seriatim read` never goes on silently after a break. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { seriatim } from '../../support/command.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';

let nodes: ProcessCluster;

beforeAll(async () => {
  nodes = await ProcessCluster.start();
});
afterAll(() => nodes?.destroy());

async function read(topic: string, ...args: string[]) {
  const { code, stdout, stderr } = await seriatim(
    nodes.endpoints,
    'read',
    topic,
    '--group',
    'g',
    '--until-end',
    ...args,
  );
  const lines = stdout.split('\n').filter(Boolean);
  return { code, stderr, lines: lines.map((line) => JSON.parse(line)) };
}

async function send(topic: string, ...values: string[]): Promise<void> {
  const producer = nodes.cluster.producer();
  await producer.send(
    topic,
    values.map((value) => ({ group: 'g', value })),
  );
  await producer.close();
}

it('fails after a deletion, or reports it with --notices', async () => {
  await nodes.admin.topics.create({ name: 'deleted', partitions: 1 });
  await send('deleted', 'old');
  await nodes.admin.groups.delete('deleted', 'g');
  await send('deleted', 'new');
  const failed = await read('deleted', '--after', '1');
  expect(failed).toEqual({ code: 1, lines: [], stderr: expect.stringMatching(/deleted.*--notices/) });
  const lines = [{ reset: 'deleted' }, { value: 'new' }];
  expect(await read('deleted', '--after', '1', '--notices')).toMatchObject({ code: 0, lines });
  expect(await read('deleted')).toMatchObject({ code: 0, lines: [{ value: 'new' }] });
});

it('fails if retention has removed unread messages, or reports them with --notices', async () => {
  const { topics } = nodes.admin;
  await topics.create({ name: 'removed', partitions: 1 });
  await send('removed', 'a', 'b', 'c');
  await topics.alter('removed', { retention: '1s' });
  const lowWatermark = async () => (await topics.get('removed')).partitions[0]?.lowWatermark;
  await expect.poll(lowWatermark, { timeout: 60_000 }).toBe(3);
  await topics.alter('removed', { retention: '1h' });
  await send('removed', 'new');
  const failed = await read('removed', '--after', '1');
  expect(failed).toEqual({ code: 1, lines: [], stderr: expect.stringMatching(/2 messages.*--notices/) });
  const lines = [{ removed: 2 }, { value: 'new' }];
  expect(await read('removed', '--after', '1', '--notices')).toMatchObject({ code: 0, lines });
  expect(await read('removed', '--last', '5')).toMatchObject({ code: 0, lines: [{ value: 'new' }] });
});
