import type { ChildProcess } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { delimiter, join } from 'node:path';
import { vi } from 'vitest';
import { repository } from '../../support/source-files.ts';
import { type ControlPlane, PATIENCE } from './control-plane.ts';

type Probe = 'livenessProbe' | 'readinessProbe';

interface Container extends Record<Probe, { httpGet: Record<'path' | 'port' | 'scheme', string> }> {
  command: string[];
  env: { name: string; value?: string; valueFrom?: { fieldRef: { fieldPath: string } } }[];
  ports: { name: string; containerPort: number }[];
  volumeMounts: { name: string; mountPath: string }[];
}

/** The parts of a pod that the test reads. */
export interface Pod {
  metadata: { name: string; namespace: string; uid: string; labels: Record<string, string> };
  spec: {
    subdomain: string;
    containers: [Container];
    volumes: { name: string; secret?: { secretName: string } }[];
  };
}

const NETWORK = `127.${randomInt(1, 255)}.${randomInt(1, 255)}`;

/** The address of a pod. On Linux, all of 127.0.0.0/8 is loopback. */
export const addressOf = (pod: string): string => `${NETWORK}.${pod.split('-').at(-1)}`;

/**
 * Plays the kubelet for one pod: runs its command with its environment. Loopback addresses stand
 * for the names of pods, and directories for volumes.
 */
export class PodProcess {
  readonly pod: Pod;
  readonly environment: Record<string, string>;
  readonly #plane: ControlPlane;
  readonly #child: ChildProcess;

  constructor(plane: ControlPlane, pod: Pod) {
    this.#plane = plane;
    this.pod = pod;
    this.environment = environmentOf(pod, plane.directory);
    this.#child = plane.spawn(pod.spec.containers[0].command.join(' '), this.environment);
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
    const line = `kubectl patch pod ${this.pod.metadata.name} --subresource status --patch`;
    await this.#plane.run(line, JSON.stringify({ status }));
  }

  /** Sends SIGTERM, and gives the exit code. */
  async stop(): Promise<number | null> {
    if (this.#child.kill()) await once(this.#child, 'exit');
    return this.#child.exitCode;
  }
}

function environmentOf({ metadata, spec }: Pod, directory: string): Record<string, string> {
  const [{ env, volumeMounts }] = spec.containers;
  const fields = new Map([
    ['metadata.name', metadata.name],
    ['metadata.namespace', metadata.namespace],
    ['spec.nodeName', `machine-of-${metadata.name}`],
    ...Object.entries(metadata.labels).map(([name, value]) => [`metadata.labels['${name}']`, value] as const),
  ]);
  const podName = new RegExp(`([\\w-]+)\\.${spec.subdomain}\\.${metadata.namespace}\\.svc`, 'g');
  const environment: Record<string, string> = {
    PATH: [join(repository, 'node_modules', '.bin'), process.env['PATH']].join(delimiter),
  };
  for (const { name, value, valueFrom } of env) {
    let text = value ?? fields.get(valueFrom?.fieldRef.fieldPath ?? '') ?? '';
    for (const mount of volumeMounts) {
      const secret = spec.volumes.find((volume) => volume.name === mount.name)?.secret?.secretName;
      text = text.replace(mount.mountPath, join(directory, secret ?? metadata.name));
    }
    environment[name] = text
      .replace(/\$\((\w+)\)/g, (whole, earlier: string) => environment[earlier] ?? whole)
      .replace(podName, (_, pod: string) => addressOf(pod))
      .replace('0.0.0.0', addressOf(metadata.name));
  }
  return environment;
}
