/** The Helm chart, under a real API server and real controllers, with real nodes as its pods. */
import { exec } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Cluster, OrderedProducer } from '@seriatim/client';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { packChart } from '../../../scripts/lib/artefacts.mjs';
import { VERSION } from '../../../scripts/lib/version.mjs';
import { seriatim } from '../../support/command.ts';
import { ControlPlane, PATIENCE } from './control-plane.ts';
import { addressOf, type Pod, PodProcess } from './pod-process.ts';

const RENDER = 'helm template seriatim cluster/helm';
const NAMES = ['seriatim-1', 'seriatim-2', 'seriatim-3'];

const plane = new ControlPlane();
const credentials = join(plane.directory, 'seriatim-credentials');
const running = new Map<string, PodProcess>();
afterAll(() => plane.destroy());

/** Waits until exactly these pods are new, and runs them in place of the old ones. */
async function startPods(...names: string[]): Promise<PodProcess[]> {
  const pods = await vi.waitFor(async () => {
    const { items } = JSON.parse(await plane.run('kubectl get pods -o json')) as { items: Pod[] };
    const fresh = items.filter(
      ({ metadata }) => running.get(metadata.name)?.pod.metadata.uid !== metadata.uid,
    );
    expect(fresh.map(({ metadata }) => metadata.name)).toEqual(names);
    return fresh;
  }, PATIENCE);
  for (const name of names) if (running.has(name)) expect(await running.get(name)?.stop()).toBe(0);
  const started = pods.map((pod) => new PodProcess(plane, pod));
  for (const one of started) running.set(one.pod.metadata.name, one);
  return started;
}

/** Asks whether the pod may be evicted. Rejects if not. */
function tryEviction(name: string): Promise<string> {
  const file = join(plane.directory, 'eviction.json');
  writeFileSync(file, JSON.stringify({ apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } }));
  return plane.run(
    `kubectl create --raw /api/v1/namespaces/default/pods/${name}/eviction?dryRun=All -f`,
    file,
  );
}

function inFirstPod(command: string): Promise<unknown> {
  const env = running.get('seriatim-1')?.environment;
  return promisify(exec)(`SERIATIM_TOKEN=$(cat $SERIATIM_ADMIN_TOKEN_FILE) seriatim ${command}`, { env });
}

function connect(): Cluster {
  const { SERIATIM_ENDPOINTS = '', SERIATIM_TLS_AUTHORITY } = running.get('seriatim-1')?.environment ?? {};
  const token = readFileSync(join(credentials, 'admin-token'), 'utf8');
  const tls = { authorityFile: SERIATIM_TLS_AUTHORITY };
  const cluster = new Cluster({ endpoints: [SERIATIM_ENDPOINTS], token, tls });
  onTestFinished(() => cluster.close());
  return cluster;
}

describe('the Helm chart', () => {
  beforeAll(async () => {
    const nodes = [...NAMES, 'seriatim-4'].flatMap((name, at) => ['--node', `${at + 1}=${addressOf(name)}`]);
    await seriatim([], 'certificates', 'create', '--out', credentials, ...nodes);
    await plane.start();
  });

  it('renders cluster/kubernetes.yaml, which is valid', async () => {
    await plane.run('helm lint --strict cluster/helm');
    const head =
      '# Rendered from cluster/helm by `npx vitest run kubernetes --update`. See docs/operating/kubernetes.md.\n';
    const text = (await plane.run(RENDER)).replace(/\n+/g, '\n');
    await expect(head + text).toMatchFileSnapshot('../../../cluster/kubernetes.yaml');
    await plane.run(
      'kubectl apply --dry-run=server --validate=strict --warnings-as-errors -f cluster/kubernetes.yaml',
    );
  });

  it('renders no version, because an upgrade cannot change selectors and volume claims', async () => {
    expect(await plane.run(`${RENDER} --set sqs.enabled=true,external.type=NodePort`)).not.toContain(VERSION);
  });

  it('is valid with other values, and refuses wrong ones', async () => {
    await plane.run(
      `helm template other cluster/helm --set nodes=5,onePerMachine=false,storage.className=fast
        --set credentialsSecret=own,nodeSelector.disk=ssd,tolerations[0].operator=Exists,podAnnotations.a=b
        --set imagePullSecrets[0].name=own,clientsFrom[0].ipBlock.cidr=10.0.0.0/8
        --set httpFrom[0].ipBlock.cidr=10.1.0.0/16 --output-dir`,
      join(plane.directory, 'other'),
    );
    await plane.run('kubectl apply --dry-run=server --validate=strict -R -f', join(plane.directory, 'other'));
    await expect(plane.run(`${RENDER} --set nodes=2`)).rejects.toThrow('less than founders');
    await expect(plane.run(`${RENDER} --set founders=1`)).rejects.toThrow('one founder');
    await expect(plane.run(`${RENDER} --set shutdownSeconds=61`)).rejects.toThrow('schema');
  });

  it('passes a label of the pod as the default zone, because SERIATIM_ZONE must not be empty', async () => {
    const zones = async (values: string): Promise<string[]> =>
      (await plane.run(`${RENDER} --set ${values}`)).match(/SERIATIM_\w*ZONE(\n.*|.*)/g) ?? [];
    expect(await zones('zoneLabel=rack')).toEqual([
      expect.stringMatching(/^SERIATIM_DEFAULT_ZONE\n.*metadata\.labels\['rack'\]/),
    ]);
    expect(await zones('zoneLabel=')).toEqual([]);
  });

  it('offers only the client port to callers outside', async () => {
    const file = join(plane.directory, 'external.yaml');
    const values = '--set external.type=LoadBalancer,external.annotations.a=b';
    writeFileSync(file, await plane.run(`${RENDER} ${values} --show-only templates/services.yaml`));
    const { items } = JSON.parse(await plane.run('kubectl apply --dry-run=server -o json -f', file));
    expect(items.at(-1)).toMatchObject({
      metadata: { name: 'seriatim-external', annotations: { a: 'b' } },
      spec: { type: 'LoadBalancer', selector: items[0].spec.selector, ports: [{ targetPort: 7101 }] },
    });
    await expect(plane.run(`${RENDER} --set external.type=Ingress`)).rejects.toThrow('schema');
  });

  it('adds an SQS endpoint that the Services of the nodes do not select', async () => {
    const file = join(plane.directory, 'sqs.yaml');
    writeFileSync(file, await plane.run(`${RENDER} --set sqs.enabled=true,sqs.args[0]=--redrive=move`));
    const apply = 'kubectl apply --dry-run=server --validate=strict --warnings-as-errors -o json -f';
    const { items } = JSON.parse(await plane.run(apply, file));
    expect(items.find(({ kind }: { kind: string }) => kind === 'Deployment').spec.template).toMatchObject({
      metadata: { labels: { 'app.kubernetes.io/name': 'seriatim-sqs' } },
      spec: { containers: [{ args: ['--redrive=move'] }] },
    });
  });

  it('forms a secured cluster from its package, and updates it pod by pod within the disruption budget', async () => {
    await plane.run('helm install seriatim', packChart(plane.directory));
    for (const pod of await startPods(...NAMES)) await pod.reportReady();
    const cluster = connect();
    await cluster.admin.topics.create({ name: 'orders', partitions: 3, replicas: 3 });
    await cluster.admin.subscriptions.create({ topic: 'orders', name: 'billing' });
    const producer = new OrderedProducer({ cluster });
    await vi.waitFor(() => tryEviction('seriatim-1'), PATIENCE);

    await plane.run('helm upgrade seriatim cluster/helm --set env[0].name=SERIATIM_ZONE,env[0].value=a');
    for (const [at, name] of [...NAMES].reverse().entries()) {
      const [pod] = await startPods(name);
      const receipt = await producer.sendSingleOrderedMessage('orders', 'g', undefined, name);
      expect(receipt.sequence).toBe(at + 1);
      await pod?.passes('livenessProbe');
      const other = NAMES.find((one) => one !== name) ?? '';
      await expect(tryEviction(other)).rejects.toThrow('disruption budget');
      await pod?.reportReady(0);
      // The budget allows an eviction now, but the update waits for `minReadySeconds`.
      await vi.waitFor(() => tryEviction(other), PATIENCE);
      await startPods();
      await pod?.reportReady();
    }
    await producer.close();

    const handled: string[] = [];
    const consumer = cluster.consumer({ topic: 'orders', subscription: 'billing' });
    void consumer.run(({ value }) => void handled.push(value.toString()));
    await expect.poll(() => handled).toEqual(NAMES.toReversed());
    await consumer.close();
  });

  it('scales that cluster up and down as docs/operating/kubernetes.md says, and restarts no other pod', async () => {
    const scale = 'helm upgrade seriatim cluster/helm --reset-then-reuse-values --set';
    await plane.run(scale, 'nodes=4');
    const [pod] = await startPods('seriatim-4');
    await pod?.passes('livenessProbe');
    await inFirstPod(`node add 4 --peer ${addressOf('seriatim-4')}:7201 --wait`);
    await pod?.reportReady();
    await inFirstPod('node drain 4 --wait');
    await inFirstPod('node remove 4 --wait');
    await plane.run(scale, 'nodes=3');
    await inFirstPod('status --wait');
    await startPods();
  });
});
