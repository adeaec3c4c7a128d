/** The conformance driver of the TypeScript SDK. */
import { readFile } from 'node:fs/promises';
import { Cluster } from 'seriatim';
import type { Read } from './driver-protocol.ts';
import { serveDriver, write } from './serve-driver.ts';
import { administer } from './typescript-driver/admin.ts';
import { deposit } from './typescript-driver/deposit.ts';
import { send, sendJson } from './typescript-driver/sends.ts';
import { readValue, writeValue } from './typescript-driver/typed-values.ts';
import { startWorker, type Worker } from './typescript-driver/worker.ts';

async function read(cluster: Cluster, command: Read, id: number): Promise<undefined> {
  const { topic, group, fromMs, after = command.position, last, follow } = command;
  const from = fromMs === undefined ? command.from : { time: fromMs };
  const onReset =
    command.resets && (({ reason }: { reason: string }): void => write({ event: 'reset', id, reason }));
  const options = {
    topic,
    ...(group !== undefined && { group }),
    from,
    after,
    last,
    untilEnd: !follow,
    onReset,
  };
  let count = 0;
  for await (const message of cluster.reader().read(options)) {
    const { sequence, routeEpoch, messageId, position } = message;
    write({
      event: 'message',
      id,
      group: message.group,
      value: message.value.toString(),
      sequence,
      routeEpoch,
      messageId,
      position,
    });
    if (++count === follow) break;
  }
}

await serveDriver(
  ({ endpoints, token, tokenFile, caFile, sendTimeoutMs = 30_000, producerName, bufferBytes }) => {
    const cluster = new Cluster({
      endpoints,
      token: tokenFile === undefined ? token : () => readFile(tokenFile, 'utf8'),
      tls: caFile === undefined ? undefined : { authorityFile: caFile },
    });
    const producer = cluster.producer({
      timeout: sendTimeoutMs,
      ...(producerName !== undefined && { producerName }),
      ...(bufferBytes !== undefined && { pendingBytesMax: bufferBytes, waitingBytesMax: bufferBytes }),
    });
    let stopping = new AbortController();
    let worker: Worker | undefined;

    return {
      async run(command, id) {
        switch (command.op) {
          case 'send':
            return command.json ? sendJson(cluster, command) : send(producer, command);
          case 'resumeGroup':
            return void producer.resumeGroup(command.topic, command.group);
          case 'flush':
            return void (await producer.flush());
          case 'close':
            return {
              lost: await producer.close().then(
                () => false,
                () => true,
              ),
            };
          case 'position':
            return {
              count: (await producer.positions(command.topic, [command.group]))[0]?.lastProducerSequence,
            };
          case 'call': {
            const { topic, subscription, group, value, sendId, timeoutMs: timeout } = command;
            const options = { id: sendId, timeout };
            return {
              reply: `${await producer.call(topic, subscription, { group, value }, options)}`,
            };
          }
          case 'reply': {
            const { topic, subscription, receipt, timeoutMs: timeout } = command;
            return { reply: `${await producer.reply(topic, subscription, receipt, { timeout })}` };
          }
          case 'read':
            return read(cluster, command, id);
          case 'work':
            stopping = new AbortController();
            worker = startWorker(cluster, command, stopping.signal);
            return worker.ended;
          case 'writeValue':
            return writeValue(cluster, command);
          case 'readValue':
            return readValue(cluster, command);
          case 'deposit':
            return deposit(cluster, command);
          case 'status':
            return worker?.consumer.status;
          default:
            return administer(cluster, command);
        }
      },
      whenSpace: () => producer.whenRoom(),
      stop: () => stopping.abort(),
      async close() {
        stopping.abort();
        await producer.close().catch(() => {});
        cluster.close();
      },
    };
  },
);
