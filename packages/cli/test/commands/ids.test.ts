/** `produce --id`, and the id window of a topic. */
import type { Buffer } from 'node:buffer';
import { Server, ServerCredentials } from '@grpc/grpc-js';
import {
  brokerService,
  DEFAULT_TOPIC_SETTINGS,
  encodeOrderedProduceResponse,
  MESSAGE_STATUS_REPEAT,
  MESSAGE_STATUS_STORED,
  unaryHandler,
} from '@seriatim/protocol';
import { expect, it, onTestFinished } from 'vitest';
import { produceStreamHandler } from '../../../client/test/support/fake-server.ts';
import { run } from '../../src/program.ts';
import { Sink } from '../sink.ts';

/** Starts a node that takes each send with the id `old-id` for a repeat. */
async function setUp() {
  const asked: unknown[] = [];
  const topic = { name: 't', partitions: 1, replicas: 1, ...DEFAULT_TOPIC_SETTINGS, idWindowMs: 7_200_000 };
  const answerTopic = unaryHandler(async (request: unknown) => {
    asked.push(request);
    return { topic };
  });
  const server = new Server();
  onTestFinished(() => server.forceShutdown());
  server.addService(brokerService, {
    GetCapabilities: unaryHandler(async () => ({ featureLevel: 11 })),
    DescribeCluster: unaryHandler(async () => ({ clusterId: 'fake' })),
    InitProducer: unaryHandler(async () => ({ producerId: 1, epoch: 1 })),
    OrderedProduceStream: produceStreamHandler((bytes: Buffer) => {
      const statuses = [bytes.includes('old-id') ? MESSAGE_STATUS_REPEAT : MESSAGE_STATUS_STORED];
      return encodeOrderedProduceResponse({ statuses, partitions: [2], offsets: [5], sequences: [3] });
    }),
    DeclareTopic: unaryHandler(async (request: { topic: unknown }) => {
      asked.push(request.topic);
      return { topic, report: { created: true, changed: [], kept: [] } };
    }),
    AlterTopic: answerTopic,
    DescribeTopic: answerTopic,
  });
  const port = await new Promise<number>((resolve) =>
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (_error, bound) => resolve(bound)),
  );
  const seriatim = async (line: string) => {
    const [stdout, stderr] = [new Sink(), new Sink()];
    const env = { SERIATIM_ENDPOINTS: `127.0.0.1:${port}` };
    const code = await run(line.split(' '), { stdout, stderr, env });
    return { code, out: stdout.text, err: stderr.text };
  };
  return { seriatim, asked };
}

const PRODUCE = 'produce t --group g --value v';

it('says whether a message with an id was stored before', async () => {
  const { seriatim } = await setUp();
  expect((await seriatim(`${PRODUCE} --id new-id`)).err).toMatch(/^stored as message 3 of g/);
  const repeated = await seriatim(`${PRODUCE} --id old-id`);
  expect(repeated).toMatchObject({ code: 0, err: expect.stringMatching(/^already stored as message 3/) });
  const receipt = { partition: 2, offset: 5, sequence: 3 };
  const json = async (line: string) => JSON.parse((await seriatim(`${line} --json`)).out);
  expect(await json(`${PRODUCE} --id old-id`)).toEqual({ ...receipt, duplicate: true });
  expect(await json(PRODUCE)).toEqual(receipt);
});

it('names no new due time for a repeated timer', async () => {
  const { seriatim } = await setUp();
  expect((await seriatim(`${PRODUCE} --after 1h --timer a --id old-id`)).err).toContain('was already set');
});

it.each([
  ['produce t --file x --group-field g --id a', 'use --resume'],
  [`${PRODUCE} --id=`, '--id is empty'],
  [`${PRODUCE} --id=a --id=b`, '--id is given twice'],
])('refuses %s', async (line, text) => {
  const { seriatim } = await setUp();
  expect(await seriatim(line)).toMatchObject({ code: 2, err: expect.stringContaining(text) });
});

it('sets and shows the id window', async () => {
  const { seriatim, asked } = await setUp();
  await seriatim('topic create t --id-window 2h');
  expect((await seriatim('topic alter t --id-window 2h --yes')).err).toMatch(
    /remembers ids and replies for 2 ?h/,
  );
  expect(asked).toMatchObject([
    { idWindowMs: 7_200_000 },
    { settings: [{ name: 'id_window_ms', value: 7_200_000 }] },
  ]);
  expect((await seriatim('topic describe t')).out).toMatch(/remembers ids and replies for 2 ?h/);
});
