/** `seriatim dev --test-clock` as a test helper in another language uses it: by its proto file. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { Client, credentials } from '@grpc/grpc-js';
import { loadSync, type MethodDefinition, type ServiceDefinition } from '@grpc/proto-loader';
import { repository } from './source-files.ts';

const PROGRAM = join(repository, 'dist/node_modules/@seriatim/cli/bin/seriatim.js');
const CALL_MILLISECONDS = 30_000;

const service = loadSync('seriatim/v1/testing.proto', {
  includeDirs: [join(repository, 'proto')],
  longs: Number,
  defaults: true,
})['seriatim.v1.Testing'] as ServiceDefinition;

/** Calls the service Testing of any node. It never retries. */
export class TestingClient {
  readonly #client: Client;

  constructor(address: string) {
    this.#client = new Client(address, credentials.createInsecure(), { 'grpc.use_local_subchannel_pool': 1 });
  }

  /** Resolves with the node's time. */
  async advance(byMs: number, timeout?: number): Promise<number> {
    return (await this.#call<{ nowMs: number }>('AdvanceClock', { byMs }, timeout)).nowMs;
  }

  async drain(timeout?: number): Promise<void> {
    await this.#call('Drain', {}, timeout);
  }

  async restart(): Promise<void> {
    await this.#call('Restart', {});
  }

  close(): void {
    this.#client.close();
  }

  #call<Response>(name: string, request: object, timeout = CALL_MILLISECONDS): Promise<Response> {
    const { path, requestSerialize, responseDeserialize } = service[name] as MethodDefinition<
      object,
      Response
    >;
    const options = { deadline: Date.now() + timeout };
    return new Promise((resolve, reject) => {
      this.#client.makeUnaryRequest(
        path,
        requestSerialize,
        responseDeserialize,
        request,
        options,
        (error, answer) => (error === null ? resolve(answer as Response) : reject(error)),
      );
    });
  }
}

/** The bundled `seriatim dev` in a process. */
export interface DevProcess {
  /** The first line of stdout. Rejects if the process ends before. */
  address(): Promise<string>;
  /** Resolves when the process has ended. */
  readonly ended: Promise<{ code: number | null; stdout: string; stderr: string }>;
  /** Closes stdin, or sends the signal. */
  end(signal?: NodeJS.Signals): DevProcess['ended'];
}

/** Starts `seriatim dev` with these arguments, and with these variables in addition. */
export function startDev(args: readonly string[], variables: Record<string, string> = {}): DevProcess {
  const child = spawn(process.execPath, [PROGRAM, 'dev', ...args], { env: { ...process.env, ...variables } });
  const output = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'] as const) {
    child[name].on('data', (bytes: Buffer) => {
      output[name] += bytes.toString();
    });
  }
  const ended = once(child, 'close').then(([code]) => ({ code, ...output }));
  const line = once(createInterface(child.stdout), 'line').then(([text]) => String(text));
  return {
    address: () => Promise.race([line, ended.then(({ stderr }) => Promise.reject(new Error(stderr)))]),
    ended,
    end: (signal) => {
      if (signal === undefined) child.stdin.destroy();
      else child.kill(signal);
      return ended;
    },
  };
}
