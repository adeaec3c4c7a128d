/** A child process of `limits.ts`. It sends as each message from its parent says. */
import { setPriority } from 'node:os';
import { Client } from '@grpc/grpc-js';
import { Cluster, OrderedProducer, type SecurityOptions } from '@seriatim/client';
import { fromServiceError, METHODS } from '@seriatim/protocol';
import { credentialsOf } from '../../packages/client/src/connection/credentials.ts';
import { pause } from '../../scripts/lib/node-process.mjs';
import { bytesField } from '../../test/support/raw-client.ts';

/** What to send. The answer lists the result of each request. */
export interface Order {
  /** The SDK waits as long as a node says. A raw client never waits. */
  readonly client: 'sdk' | 'raw';
  readonly perSecond: number;
  readonly milliseconds: number;
}

const REQUEST_MESSAGES = 20;
const [endpoint, security]: [string, SecurityOptions] = JSON.parse(process.argv[2] ?? '');
const message = { group: 'hasty', value: Buffer.alloc(100) };

const producer = new OrderedProducer({ cluster: new Cluster({ endpoints: [endpoint], ...security }) });
const sendWithSdk = (): Promise<string> =>
  producer.send('hasty', Array(REQUEST_MESSAGES).fill(message), { timeout: 500 }).then(
    () => 'OK',
    (error) => error.details.limit ?? error.code,
  );

const { metadata, channel } = credentialsOf(security);
const raw = new Client(endpoint, ...channel(endpoint));
const encoded = bytesField(15, Buffer.concat([bytesField(2, message.value), bytesField(3, message.group)]));
const request = Buffer.concat([bytesField(1, 'hasty'), ...Array(REQUEST_MESSAGES).fill(encoded)]);
const same = (bytes: Buffer): Buffer => bytes;
const sendRaw = (): Promise<string> =>
  new Promise((resolve) =>
    raw.makeUnaryRequest(METHODS.OrderedProduce.path, same, same, request, metadata, (error) =>
      resolve(error ? (fromServiceError(error).reached?.name ?? error.message) : 'OK'),
    ),
  );

// This client stands for another machine, so it must not take the CPU from the nodes.
setPriority(19);
process.on('disconnect', () => process.exit());
process.on('message', async ({ client, perSecond, milliseconds }: Order) => {
  const start = performance.now();
  const results: Promise<string>[] = [];
  for (let passed = 0; passed < milliseconds; passed = performance.now() - start) {
    while (results.length * REQUEST_MESSAGES < (passed * perSecond) / 1_000)
      results.push(client === 'sdk' ? sendWithSdk() : sendRaw());
    await pause(4);
  }
  process.send?.(await Promise.all(results));
});
