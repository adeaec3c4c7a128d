import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { listBackups, verifyBackup } from '@seriatim/broker';
import { awsVariables } from '../../../support/aws-variables.ts';
import type { ProcessCluster } from '../../../support/process-cluster.ts';
import { Program } from '../../../support/program.ts';
import { randomBelow } from '../../../support/random.mjs';
import { S3Proxy } from '../../../support/s3-proxy.ts';
import { BUCKET, type S3Server } from '../../../support/s3-server.ts';
import { repository } from '../../../support/source-files.ts';

const MESSAGE_BYTES = 10_000;
const WAVE_MESSAGES = 1_000;
const COMMAND = join(repository, 'dist/node_modules/@seriatim/cli/bin/seriatim.js');

/**
 * One topic, and its backups in a path with the same name. Runs reach the bucket through a proxy.
 * The checks reach it directly, so this process needs the server's variables.
 */
export class BucketDrill {
  readonly location: string;
  readonly proxy: S3Proxy;
  readonly #nodes: ProcessCluster;
  readonly #server: S3Server;
  readonly #name: string;
  /** The number of messages in each backup that a run has reported, by its time. */
  readonly #reported = new Map<number, number>();
  #sent = 0;

  private constructor(nodes: ProcessCluster, server: S3Server, proxy: S3Proxy, name: string) {
    this.location = `s3://${BUCKET}/${name}`;
    this.proxy = proxy;
    this.#nodes = nodes;
    this.#server = server;
    this.#name = name;
  }

  static async start(
    nodes: ProcessCluster,
    server: S3Server,
    name: string,
    partitions: number,
  ): Promise<BucketDrill> {
    await nodes.admin.topics.create({ name, partitions });
    return new BucketDrill(nodes, server, await S3Proxy.open(server.port), name);
  }

  async end(): Promise<void> {
    this.proxy.close();
    await this.#nodes.admin.topics.delete(this.#name);
  }

  async send(bytes: number): Promise<void> {
    const producer = this.#nodes.cluster.producer();
    const value = randomBytes(MESSAGE_BYTES);
    const sendOne = () => producer.send(this.#name, { group: `${this.#sent++ % WAVE_MESSAGES}`, value });
    for (let left = Math.ceil(bytes / MESSAGE_BYTES); left > 0; left -= WAVE_MESSAGES)
      await Promise.all(Array.from({ length: Math.min(left, WAVE_MESSAGES) }, sendOne));
  }

  /** One run, which must succeed. */
  async backUp(): Promise<void> {
    const run = this.#launch();
    assert(await this.#succeeds(run), run.stderr);
  }

  /** Kills a run or the server at a random one of as many requests as a whole run has. */
  async kill(victim: 'run' | 'server'): Promise<void> {
    await this.send(100_000);
    this.proxy.exchanges.length = 0;
    await this.backUp();
    let left = randomBelow(this.proxy.exchanges.length);
    await this.send(100_000);
    const run = this.#launch();
    const kill = () => (victim === 'run' ? run.end('SIGKILL') : this.#server.kill());
    let timer: NodeJS.Timeout | undefined;
    this.proxy.before = () => {
      // The delay lets the kill fall into the server's work on the request.
      if (left-- === 0) timer = setTimeout(kill, randomBelow(4));
      return undefined;
    };
    if (!(await this.#succeeds(run)) && victim === 'server') assert.match(run.stderr, /no answer from/);
    this.proxy.before = () => undefined;
    clearTimeout(timer);
    await kill();
    if (victim === 'server') await this.#server.launch();
  }

  /** Kills a run while it has the lock and writes its first file. */
  async killHolder(): Promise<void> {
    await this.send(100_000);
    const run = this.#launch();
    this.proxy.before = async ({ method, url }) => {
      if (method === 'PUT' && url?.includes('/shards/')) await run.end('SIGKILL');
      return undefined;
    };
    assert.equal(await run.ended, 'SIGKILL', run.stderr);
  }

  /** Starts two runs at once. One must succeed, and the other may find the lock taken. */
  async race(): Promise<void> {
    await this.send(100_000);
    const runs = [this.#launch(), this.#launch()];
    const failures: string[] = [];
    for (const run of runs) if (!(await this.#succeeds(run))) failures.push(run.stderr);
    assert(failures.length < runs.length, failures.join(''));
    for (const failure of failures) assert.match(failure, /in use by another run/);
  }

  /** Spares the next run its wait for the lock. */
  async expireLock(): Promise<void> {
    await this.#server.client.deleteObject({ Bucket: BUCKET, Key: `${this.#name}/lock` });
  }

  /**
   * Checks that each reported backup is listed, and that each listed one is sound, or only so many of
   * the newest. Counts the listed ones.
   */
  async verifyAll(newest: number = Number.POSITIVE_INFINITY): Promise<number> {
    const times = (await listBackups(this.location)).map(({ timeMs }) => timeMs);
    for (const timeMs of this.#reported.keys()) assert(times.includes(timeMs), `backup ${timeMs} is gone`);
    for (const timeMs of times.slice(-newest)) await this.verify(timeMs);
    return times.length;
  }

  /** By default, verifies the newest reported backup. */
  async verify(atMs: number = Math.max(...this.#reported.keys())): Promise<void> {
    const { topics } = await verifyBackup(this.location, { atMs });
    assert.deepEqual(
      topics.flatMap(({ problems }) => problems),
      [],
    );
    const messages = topics.find(({ name }) => name === this.#name)?.messages;
    if (this.#reported.has(atMs)) assert.equal(messages, this.#reported.get(atMs));
  }

  /** Stores `bytes` in over 1,000 files, and measures a run with 1 MB of new messages. */
  async measureSmallRun(bytes: number): Promise<Record<string, number>> {
    const files = () => this.#server.objects(`${this.#name}/shards/`);
    await this.send(bytes);
    while ((await files()).size <= 1_000) {
      await this.send(2_000_000);
      await this.backUp();
    }
    const stored = await files();
    await this.send(1_000_000);
    this.proxy.exchanges.length = 0;
    await this.backUp();
    const { exchanges } = this.proxy;
    const sum = (numbers: readonly number[]): number => numbers.reduce((all, one) => all + one, 0);
    const uploadedBytes = sum(exchanges.map(({ sentBytes }) => sentBytes));
    const downloadedBytes = sum(exchanges.map(({ receivedBytes }) => receivedBytes));
    assert.deepEqual(
      exchanges.filter(({ method, url }) => method !== 'PUT' && /^[^?]*\.segment/.test(url)),
      [],
    );
    assert(
      uploadedBytes > 1_000_000 && uploadedBytes < 1_500_000 + bytes / 1_000,
      `uploaded ${uploadedBytes} bytes`,
    );
    const storedBytes = sum([...stored.values()]);
    assert(storedBytes > bytes);
    return { objects: stored.size, storedBytes, requests: exchanges.length, uploadedBytes, downloadedBytes };
  }

  #launch(): Program {
    const env = { ...awsVariables(this.proxy.port), SERIATIM_ENDPOINTS: this.#nodes.endpoints.join(',') };
    const args = ['backup', 'create', this.location, '--keep', '7d', '--json'];
    return new Program(process.execPath, [COMMAND, ...args], { env });
  }

  async #succeeds(run: Program): Promise<boolean> {
    if ((await run.ended) !== 0) return false;
    this.#reported.set(JSON.parse(run.stdout).timeMs, this.#sent);
    return true;
  }
}
