import type { ChildProcess } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, symlinkSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { expect, vi } from 'vitest';
import { repository } from '../../support/source-files.ts';
import { type ControlPlane, PATIENCE } from './control-plane.ts';

type Probe = 'livenessProbe' | 'readinessProbe';

interface Container extends Record<Probe, { httpGet: Record<'path' | 'port' | 'scheme', string> }> {
  command: string[];
  args?: string[];
  env: { name: string; value?: string; valueFrom?: { fieldRef: { fieldPath: string } } }[];
  ports: { name: string; containerPort: number }[];
  volumeMounts: { name: string; mountPath: string }[];
}

interface Volume {
  name: string;
  secret?: { secretName: string };
  persistentVolumeClaim?: { claimName: string };
  projected?: { sources: { secret: { name: string; items: { key: string; path: string }[] } }[] };
}

/** The parts of a pod that the test reads. */
export interface Pod {
  metadata: { name: string; namespace: string; uid: string; labels: Record<string, string> };
  spec: {
    subdomain?: string;
    containers: [Container];
    volumes: Volume[];
  };
}

const NETWORK = `127.${randomInt(1, 255)}.${randomInt(1, 255)}`;

/** The address of a pod. On Linux, all of 127.0.0.0/8 is loopback. */
export const addressOf = (pod: string): string => `${NETWORK}.${pod.split('-').at(-1)}`;

/** Waits until a release has `count` pods with this label `app.kubernetes.io/name`. */
export function podsOf(plane: ControlPlane, release: string, name: string, count: number): Promise<Pod[]> {
  const selector = `app.kubernetes.io/instance=${release},app.kubernetes.io/name=${name}`;
  return vi.waitFor(async () => {
    const { items } = await plane.get<{ items: Pod[] }>(`pods -l ${selector}`);
    expect(items).toHaveLength(count);
    return items;
  }, PATIENCE);
}

/**
 * Plays the kubelet for one pod: runs its command with its environment. Loopback addresses stand
 * for the names of pods, and pod 1 for the Service. A Secret or a claim is a directory of its name.
 */
export class PodProcess {
  readonly pod: Pod;
  readonly environment: Record<string, string>;
  readonly #plane: ControlPlane;
  readonly #child: ChildProcess;

  constructor(plane: ControlPlane, pod: Pod) {
    this.#plane = plane;
    this.pod = pod;
    const localPath = mountVolumes(pod, plane.directory);
    this.environment = environmentOf(pod, localPath);
    const [{ command, args = [] }] = pod.spec.containers;
    this.#child = plane.spawn([...command, ...args.map(localPath)].join(' '), this.environment);
  }

  /** Waits until the probe succeeds. Like the kubelet, kubectl uses Go's TLS. */
  async passes(probe: Probe): Promise<void> {
    const [container] = this.pod.spec.containers;
    const { path, port, scheme } = container[probe].httpGet;
    const number = container.ports.find(({ name }) => name === port)?.containerPort;
    const server = `${scheme.toLowerCase()}://${addressOf(this.pod.metadata.name)}:${number}`;
    const line = `kubectl get --raw ${path} --server ${server} --insecure-skip-tls-verify`;
    await vi.waitFor(() => this.#plane.run(line), PATIENCE);
  }

  /** Waits until the node is ready, and tells the API server that it has been so for `seconds`. */
  async reportReady(seconds = 3_600): Promise<void> {
    await this.passes('readinessProbe');
    const lastTransitionTime = new Date(Date.now() - seconds * 1_000).toISOString();
    const status = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True', lastTransitionTime }] };
    await this.#plane.setStatus(`pod/${this.pod.metadata.name}`, status);
  }

  /** Waits for the end of the command, tells the API server, and gives the exit code. */
  async reportEnd(): Promise<number | null> {
    if (this.#child.exitCode === null) await once(this.#child, 'exit');
    const phase = this.#child.exitCode === 0 ? 'Succeeded' : 'Failed';
    await this.#plane.setStatus(`pod/${this.pod.metadata.name}`, { phase });
    return this.#child.exitCode;
  }

  /** Sends SIGTERM, and gives the exit code. */
  async stop(): Promise<number | null> {
    if (this.#child.kill()) await once(this.#child, 'exit');
    return this.#child.exitCode;
  }
}

/** Turns a path in a container into a path of this machine, and leaves other text as it is. */
type LocalPath = (text: string) => string;

function mountVolumes({ metadata, spec }: Pod, directory: string): LocalPath {
  const sources = new Map<string, string>();
  for (const { name, secret, persistentVolumeClaim, projected } of spec.volumes) {
    const source = join(
      directory,
      secret?.secretName ?? persistentVolumeClaim?.claimName ?? `${metadata.uid}-${name}`,
    );
    mkdirSync(source, { recursive: true });
    for (const { secret } of projected?.sources ?? [])
      for (const { key, path } of secret.items)
        symlinkSync(join(directory, secret.name, key), join(source, path));
    sources.set(name, source);
  }
  return (text) => {
    const mount = spec.containers[0].volumeMounts.find(({ mountPath }) => text.startsWith(`${mountPath}/`));
    return mount === undefined ? text : text.replace(mount.mountPath, sources.get(mount.name) ?? '');
  };
}

function environmentOf({ metadata, spec }: Pod, localPath: LocalPath): Record<string, string> {
  const [{ env }] = spec.containers;
  const release = metadata.labels['app.kubernetes.io/instance'];
  const subdomain = spec.subdomain ?? `${release}-nodes`;
  const fields = new Map([
    ['metadata.name', metadata.name],
    ['metadata.namespace', metadata.namespace],
    ['spec.nodeName', `machine-of-${metadata.name}`],
    ...Object.entries(metadata.labels).map(([name, value]) => [`metadata.labels['${name}']`, value] as const),
  ]);
  const podName = new RegExp(`([\\w-]+)\\.${subdomain}\\.${metadata.namespace}\\.svc`, 'g');
  const environment: Record<string, string> = {
    PATH: [join(repository, 'node_modules', '.bin'), process.env['PATH']].join(delimiter),
  };
  for (const { name, value, valueFrom } of env) {
    environment[name] = localPath(value ?? fields.get(valueFrom?.fieldRef.fieldPath ?? '') ?? '')
      .replace(/\$\((\w+)\)/g, (whole, earlier: string) => environment[earlier] ?? whole)
      .replace(podName, (_, pod: string) => addressOf(pod))
      .replace(`${release}.${metadata.namespace}.svc:`, `${addressOf('1')}:`)
      .replace('0.0.0.0', addressOf(environment['POD_NAME'] ?? metadata.name));
  }
  return environment;
}
