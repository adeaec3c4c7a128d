import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { vi } from 'vitest';
import { freePorts } from '../../support/free-ports.ts';
import { repository } from '../../support/source-files.ts';
import { findProgram, TOOLS_PATH } from '../../support/tools.ts';

/** How long to wait for Kubernetes or a node. */
export const PATIENCE = { timeout: 60_000, interval: 300 } as const;

/** A real API server with the controllers that the chart needs. Nothing runs its pods. */
export class ControlPlane {
  readonly directory: string = mkdtempSync(join(tmpdir(), 'seriatim-kubernetes-'));
  readonly #children: { readonly child: ChildProcess; readonly ended: Promise<unknown> }[] = [];

  async start(): Promise<void> {
    for (const tool of ['helm', 'kubectl', 'etcd', 'kube-apiserver', 'kube-controller-manager'])
      findProgram(tool);
    vi.stubEnv('PATH', TOOLS_PATH);
    const [store, storePeer, port] = await freePorts(3);
    const token = randomUUID();
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    writeFileSync(join(this.directory, 'key'), privateKey.export({ type: 'sec1', format: 'pem' }));
    writeFileSync(join(this.directory, 'tokens'), `${token},admin,1,system:masters\n`);
    const cluster = { server: `https://127.0.0.1:${port}`, 'certificate-authority': 'apiserver.crt' };
    const config = {
      clusters: [{ name: 'test', cluster }],
      users: [{ name: 'test', user: { token } }],
      contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
      'current-context': 'test',
    };
    writeFileSync(join(this.directory, 'config'), JSON.stringify(config));
    const url = `http://127.0.0.1:${store}`;
    this.spawn(`etcd --listen-client-urls=${url} --advertise-client-urls=${url}
      --listen-peer-urls=http://127.0.0.1:${storePeer}`);
    this.spawn(`kube-apiserver --etcd-servers=${url} --bind-address=127.0.0.1 --secure-port=${port}
      --advertise-address=192.0.2.1 --cert-dir=. --token-auth-file=tokens --authorization-mode=RBAC
      --service-account-issuer=test --service-account-key-file=key --service-account-signing-key-file=key`);
    await vi.waitFor(() => this.run('kubectl get --raw /readyz'), PATIENCE);
    this.spawn(`kube-controller-manager --kubeconfig=config --leader-elect=false --secure-port=0
      --controllers=statefulset,disruption,serviceaccount,deployment,replicaset,job,garbagecollector`);
    await this.run('kubectl label namespace default pod-security.kubernetes.io/enforce=restricted');
  }

  /** Runs a command against this API server, and gives its output. `line` is split at spaces. */
  async run(line: string, ...more: readonly string[]): Promise<string> {
    const [program = '', ...args] = line.split(/\s+/);
    const { directory } = this;
    const env = { PATH: process.env['PATH'], HOME: directory, KUBECONFIG: join(directory, 'config') };
    return (await promisify(execFile)(program, [...args, ...more], { env, cwd: repository })).stdout;
  }

  /** What `kubectl get` finds. */
  async get<Found = unknown>(what: string): Promise<Found> {
    return JSON.parse(await this.run(`kubectl get -o json ${what}`));
  }

  /** Runs a command with `-f` and a file that has this content. */
  runWith(line: string, content: object): Promise<string> {
    const file = join(this.directory, `${randomUUID()}.json`);
    writeFileSync(file, JSON.stringify(content));
    return this.run(line, '-f', file);
  }

  /** Sets fields of an object's status, in place of a kubelet or a storage driver. */
  async setStatus(object: string, status: object): Promise<void> {
    await this.run(`kubectl patch ${object} --subresource status --patch`, JSON.stringify({ status }));
  }

  /** Defines a kind without a schema. */
  async define(kind: string, group: string): Promise<void> {
    const plural = `${kind.toLowerCase()}s`;
    const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
    const versions = [{ name: 'v1', served: true, storage: true, schema }];
    await this.runWith('kubectl create', {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: `${plural}.${group}` },
      spec: { group, scope: 'Namespaced', names: { kind, plural }, versions },
    });
    await vi.waitFor(() => this.get(plural), PATIENCE);
  }

  /** Starts a program that {@link destroy} ends. */
  spawn(line: string, env: NodeJS.ProcessEnv = process.env): ChildProcess {
    const [program = '', ...args] = line.split(/\s+/);
    const child = spawn(program, args, { cwd: this.directory, env, stdio: 'ignore' });
    this.#children.push({ child, ended: once(child, 'close') });
    return child;
  }

  async destroy(): Promise<void> {
    for (const { child } of this.#children) child.kill('SIGKILL');
    await Promise.all(this.#children.map(({ ended }) => ended));
    rmSync(this.directory, { recursive: true, force: true });
  }
}
