/**
 * A good producer beside clients that mean no good: what it notices, what the node's memory does,
 * and whether `/livez` answers.
 */
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { OrderedProducer } from '@seriatim/client';
import { ProcessCluster } from '../../../support/process-cluster.ts';
import { repository } from '../../../support/source-files.ts';

/** How many hostile clients there are. */
export interface Crowd {
  /** Streams that read 4 MiB at a time, and are not read. */
  readonly readers: number;
  /** Connections to each of the node's ports that say nothing. */
  readonly idle: number;
  /** Connections that open calls and cancel them at once. */
  readonly floods: number;
  /** Connections to each port that send random bytes. */
  readonly garbage: number;
}

/** What was seen in one period. */
export interface Sight {
  readonly sent: number;
  readonly failed: readonly string[];
  readonly p50: number;
  readonly p99: number;
  /** Most resident memory of the attacked node, MiB. */
  readonly memory: number;
  readonly livezFailed: readonly string[];
}

/**
 * What a crowd may add to a node's memory: `limits.unsentBytesMax`, its copies below gRPC, and what
 * 1,000 connections take.
 */
export const MEMORY_MEBIBYTES_MAX = 384;
const MEBIBYTE = 1024 * 1024;
const STORED_BYTES = 64 * MEBIBYTE;
/** One message every 20 ms. */
const PAUSE_MILLISECONDS = 20;

/** Watches a producer for `seconds` alone, then for as long beside the crowd. */
export async function besideCrowd(
  crowd: Crowd,
  seconds: number,
): Promise<{ readonly alone: Sight; readonly beside: Sight; readonly ended: readonly string[] }> {
  const cluster = await ProcessCluster.start();
  try {
    await cluster.admin.topics.create({ name: 'good', partitions: 4, replicas: 3, compress: 1 });
    await cluster.admin.topics.create({ name: 'bait', partitions: 1, replicas: 3 });
    const producer = new OrderedProducer({ cluster: cluster.cluster });
    const value = Buffer.alloc(MEBIBYTE / 4);
    const bait = Array.from({ length: STORED_BYTES / value.length }, (_, index) => ({
      group: `g${index}`,
      value,
    }));
    await producer.sendOrderedMessages('bait', bait);
    await watch(cluster, producer, 3);
    const alone = await watch(cluster, producer, seconds);
    const target = { ports: cluster.ports[0], topic: 'bait' };
    // Real attackers compute on machines of their own: here they get what the nodes leave.
    const program = [process.execPath, join(repository, 'test/long/chaos/crowd/attack.mjs')];
    const attack = spawn('nice', ['-n', '19', ...program, JSON.stringify({ ...target, ...crowd })], {
      stdio: ['ignore', 'ignore', 'inherit'],
    });
    const beside = await watch(cluster, producer, seconds);
    attack.kill('SIGKILL');
    await producer.close();
    return { alone, beside, ended: cluster.unexpectedEnds };
  } finally {
    await cluster.destroy();
  }
}

async function watch(cluster: ProcessCluster, producer: OrderedProducer, seconds: number): Promise<Sight> {
  const times: number[] = [];
  const failed: string[] = [];
  const livezFailed: string[] = [];
  let memory = 0;
  const sending: Promise<void>[] = [];
  const end = performance.now() + seconds * 1_000;
  const node = cluster.node(1);
  for (let number = 0; performance.now() < end; number++) {
    const started = performance.now();
    const sent = producer.sendSingleOrderedMessage('good', `g${number % 100}`, undefined, `${number}`);
    sending.push(
      sent.then(
        () => void times.push(performance.now() - started),
        (error: unknown) => void failed.push(String(error)),
      ),
    );
    if (number % 25 === 0) {
      memory = Math.max(memory, residentMebibytes(node.pid ?? 0));
      const alive = cluster.http(node, '/livez').then(({ status }) => status === 200 || `status ${status}`);
      void alive.catch(String).then((answer) => answer === true || livezFailed.push(answer));
    }
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MILLISECONDS));
  }
  await Promise.all(sending);
  times.sort((a, b) => a - b);
  const part = (fraction: number): number => Math.round(times[Math.floor(times.length * fraction)] ?? 0);
  return { sent: times.length, failed, p50: part(0.5), p99: part(0.99), memory, livezFailed };
}

function residentMebibytes(pid: number): number {
  const [, kibibytes] = /^VmRSS:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8')) ?? [];
  return Math.round(Number(kibibytes) / 1024);
}
