/** A real S3 server (SeaweedFS) on loopback, with dummy keys and one empty bucket. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { paginateListObjectsV2, S3 } from '@aws-sdk/client-s3';
import { until } from '../../scripts/lib/node-process.mjs';
import { awsVariables, DUMMY_SECRET } from './aws-variables.ts';
import { freePortRange } from './free-ports.ts';
import { Program, WAIT_MILLISECONDS } from './program.ts';
import { repository } from './source-files.ts';
import { findProgram } from './tools.ts';

export const BUCKET = 'backups';
/** The access keys `admin`, `writer` and `reader`, in the server's format. */
const KEYS = join(repository, 'test/support/s3-keys.json');
const PARTS = ['s3', 'master', 'volume', 'filer'];
const PORT_FLAGS = PARTS.flatMap((part) => [`${part}.port`, `${part}.port.grpc`]);

export class S3Server {
  readonly port: number;
  /** For a program that uses this server. */
  readonly env: Record<string, string>;
  /** For the test's own requests, with all rights. */
  readonly client: S3;
  readonly #directory = mkdtempSync(join(tmpdir(), 'seriatim-s3-'));
  #program: Program | undefined;

  private constructor(port: number) {
    this.port = port;
    this.env = awsVariables(port);
    this.client = new S3({
      endpoint: `http://127.0.0.1:${port}`,
      region: 'us-east-1',
      defaultsMode: 'standard',
      credentials: { accessKeyId: 'admin', secretAccessKey: DUMMY_SECRET },
      forcePathStyle: true,
    });
  }

  static async start(): Promise<S3Server> {
    const server = new S3Server(await freePortRange(PORT_FLAGS.length));
    try {
      await server.launch();
    } catch (error) {
      await server.stop();
      throw error;
    }
    return server;
  }

  /** Starts the process, also after `kill`, and waits until it stores objects. */
  async launch(): Promise<void> {
    const flags = [
      ...['-dir=.', '-ip=127.0.0.1', '-ip.bind=127.0.0.1', '-master.telemetry=false', '-master.peers=none'],
      ...['-master.electionTimeout=500ms', '-volume.max=100'],
      ...['-s3', `-s3.config=${KEYS}`, '-s3.port.iceberg=0'],
      ...['-s3.localSocket=s3.sock', '-filer.localSocket=filer.sock'],
      ...PORT_FLAGS.map((flag, at) => `-${flag}=${this.port + at}`),
    ];
    const options = { cwd: this.#directory, env: { HOME: this.#directory, TMPDIR: this.#directory } };
    const program = new Program(findProgram('weed'), ['server', ...flags], options);
    this.#program = program;
    await until('the start of the S3 server', WAIT_MILLISECONDS, async () => {
      const { Buckets = [] } = await this.client.listBuckets();
      if (Buckets.length === 0) await this.client.createBucket({ Bucket: BUCKET });
      await this.client.putObject({ Bucket: BUCKET, Key: 'ready', Body: 'yes' });
      await this.client.deleteObject({ Bucket: BUCKET, Key: 'ready' });
      return true;
    }).catch((error: Error) => {
      throw new Error(`${error.message}\n${program.stderr.slice(-2_000)}`);
    });
  }

  /** The size of each object whose key begins with `prefix`. */
  async objects(prefix: string): Promise<Map<string, number>> {
    const sizes = new Map<string, number>();
    for await (const page of paginateListObjectsV2(
      { client: this.client },
      { Bucket: BUCKET, Prefix: prefix },
    ))
      for (const { Key = '', Size = 0 } of page.Contents ?? []) sizes.set(Key, Size);
    return sizes;
  }

  /** kill -9. The objects stay. */
  async kill(): Promise<void> {
    await this.#program?.end('SIGKILL');
  }

  /** Ends the server, and removes its files. */
  async stop(): Promise<void> {
    this.client.destroy();
    await this.kill();
    rmSync(this.#directory, { recursive: true, force: true });
    // The server has no flag for the place of these sockets.
    for (const [at, part] of PARTS.entries())
      rmSync(`/tmp/seaweedfs-${part}-grpc-${this.port + 2 * at + 1}.sock`, { force: true });
  }
}
