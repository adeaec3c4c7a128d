/** What the chart's values and upgrades do to the objects of a real API server. No pod runs. */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { repository } from '../../support/source-files.ts';
import { ControlPlane, PATIENCE } from './control-plane.ts';
import { podsOf } from './pod-process.ts';

const RELEASE = '18fd23964946d83e18106c597a611bb2d01a8993';
const plane = new ControlPlane();
const releasedChart = join(plane.directory, 'cluster/helm');

beforeAll(async () => {
  await plane.start();
  for (const kind of ['PodMonitor', 'PrometheusRule']) await plane.define(kind, 'monitoring.coreos.com');
  const archive = join(plane.directory, 'released.tar');
  await plane.run('git archive -o', archive, RELEASE, 'cluster/helm');
  await plane.run('tar -xf', archive, '-C', plane.directory);
});
afterAll(() => plane.destroy());

const warningsIn = (output: string): string[] => output.match(/WARNING.*/g) ?? [];
const having = (...items: object[]): unknown =>
  expect.arrayContaining(items.map((item) => expect.objectContaining(item)));

describe('the values of the chart', () => {
  it('override variables, and keep each one behind those that it uses', async () => {
    const env = [
      { name: 'POD_IP', valueFrom: { fieldRef: { apiVersion: 'v1', fieldPath: 'status.podIP' } } },
      { name: 'SERIATIM_ADVERTISE_CLIENT', value: '$(POD_IP):7101' },
      { name: 'SERIATIM_MACHINE', value: 'a: "b" {{ c }}' },
      { name: 'SERIATIM_DATA_DIRECTORY', value: '$(SERIATIM_DATA_DIRECTORY)/own' },
      { name: 'SERIATIM_MEMORY_BYTES_MAX', value: 2_000_000_000 },
    ];
    await plane.run('helm install env cluster/helm');
    await plane.runWith('helm upgrade env cluster/helm', { env });
    const found = await plane.run('kubectl get statefulset env -o jsonpath={..containers[0].env}');
    expect(JSON.parse(found).slice(-6)).toEqual([
      env[0],
      env[1],
      { name: 'SERIATIM_ENDPOINTS', value: '$(SERIATIM_ADVERTISE_CLIENT)' },
      env[2],
      { name: 'SERIATIM_DATA_DIRECTORY', value: '/var/lib/seriatim/data/own' },
      { name: 'SERIATIM_MEMORY_BYTES_MAX', value: '2000000000' },
    ]);
  });

  it.each([true, false])(
    'apply to a release of 18fd2396 with --reuse-values (server side: %s)',
    async (serverSide) => {
      const name = `old-${serverSide}`;
      const upgrade = `helm upgrade ${name} cluster/helm --reuse-values`;
      await plane.run(
        `helm install ${name} --server-side=${serverSide} --set sqs.enabled=true`,
        releasedChart,
      );
      expect(warningsIn(await plane.run(upgrade))).toEqual([]);
      const values = {
        commonLabels: { team: 7, 'app.kubernetes.io/name': 'other' },
        podLabels: { tier: 'data' },
        serviceAccount: { create: true, annotations: { role: 'a' } },
        priorityClassName: 'high',
        extraVolumes: [{ name: 'own', emptyDir: {} }],
        extraVolumeMounts: [{ name: 'own', mountPath: '/own' }],
        tls: { secret: 'own-tls', authoritySecret: 'bundle' },
        backup: { to: 's3://bucket/$(POD_NAMESPACE) "a"' },
        podMonitor: { enabled: true },
        httpFrom: [{ podSelector: {} }],
      };
      expect(warningsIn(await plane.runWith(upgrade, values))).toEqual([]);
      await plane.run(`${upgrade} --server-side=false --set updateStrategy.type=OnDelete`);
      const labels = { team: '7', 'app.kubernetes.io/name': 'seriatim' };
      const spec = {
        serviceAccountName: name,
        priorityClassName: 'high',
        volumes: having(...values.extraVolumes),
        containers: [{ volumeMounts: having(...values.extraVolumeMounts) }],
      };
      const template = { metadata: { labels: { ...labels, tier: 'data' } }, spec };
      const args = ['s3://bucket/$$(POD_NAMESPACE) "a"', '--every=5m', '--keep=7d'];
      const tlsConfig = { ca: { secret: { name: 'bundle', key: 'ca.crt' } } };
      const objects = `statefulset/${name} serviceaccount/${name} deployment/${name}-backup podmonitor/${name}`;
      expect(await plane.get(objects)).toMatchObject({
        items: [
          { metadata: { labels }, spec: { updateStrategy: { type: 'OnDelete' }, template } },
          { metadata: { labels, annotations: { role: 'a' } } },
          { spec: { template: { spec: { containers: [{ args }] } } } },
          { spec: { podMetricsEndpoints: [{ interval: '15s', tlsConfig }] } },
        ],
      });
    },
  );

  it('cause warnings if they are unknown or lower `nodes`, and apply all the same', async () => {
    const known = 'nodes=4,global.a=b,nodeSelector.a=b,resources.limits.cpu=2';
    expect(warningsIn(await plane.run(`helm install warned cluster/helm --set ${known}`))).toEqual([]);
    const wrong = 'warned cluster/helm --set replicas=5,storage.sise=1Gi';
    const unknown = [expect.stringContaining('"replicas"'), expect.stringContaining('"storage.sise"')];
    expect(warningsIn(await plane.run(`helm template ${wrong}`))).toEqual(unknown);
    expect(warningsIn(await plane.run(`helm upgrade ${wrong}`))).toEqual([
      ...unknown,
      expect.stringContaining('from 4 to 3'),
    ]);
    expect(await plane.get('statefulset warned')).toMatchObject({ spec: { replicas: 3 } });
  });

  it.each([
    ['backup.to=/backups/shop', 'no place for backups'],
    ['backup.to=/backups/../tmp,backup.claim=own', 'no place for backups'],
    ['backup.to=s3://a/b,backup.keep=7', 'schema'],
    ['restore.from=s3://a/b', 'restore.at must be'],
    ['restore.from=s3://a/b,restore.at=1h', 'restore.at must be'],
    ['restore.from=s3://a/b,restore.at=2999-01-01T00:00Z', 'restore.at must be'],
  ])('may not be %s', async (values, error) => {
    await expect(plane.run(`helm template a cluster/helm --set ${values}`)).rejects.toThrow(error);
  });

  it('give the SQS endpoint its token as a file', async () => {
    const file = join(plane.directory, 'sqs.yaml');
    const render = 'helm template a cluster/helm --set sqs.enabled=true --show-only templates/sqs.yaml';
    writeFileSync(file, await plane.run(render));
    const env = await plane.run('kubectl create --dry-run=client -o jsonpath={..env} -f', file);
    expect(JSON.parse(env).filter(({ name }: { name: string }) => name.includes('TOKEN'))).toEqual([
      { name: 'SERIATIM_TOKEN_FILE', value: '/etc/seriatim/token' },
    ]);
  });

  it('install all rules of alerts.yml', async () => {
    await plane.run('helm install rules cluster/helm --set prometheusRule.enabled=true');
    const rules = await plane.run('kubectl get prometheusrule rules -o jsonpath={.spec}');
    const file = join(plane.directory, 'rules.json');
    writeFileSync(file, rules);
    const source = readFileSync(join(repository, 'cluster/prometheus/alerts.yml'), 'utf8');
    const count = source.match(/- (alert|record):/g)?.length;
    expect(await plane.run('promtool check rules', file)).toContain(`SUCCESS: ${count} rules`);
    expect(rules).toContain('{{ $labels.job }}');
  });

  it('grow the disks with the commands of the manual, which restart no pod', async () => {
    await plane.runWith('kubectl create', {
      apiVersion: 'storage.k8s.io/v1',
      kind: 'StorageClass',
      metadata: { name: 'growing' },
      provisioner: 'test',
      allowVolumeExpansion: true,
    });
    await plane.run('helm install seriatim cluster/helm --set storage.className=growing');
    const before = await podsOf(plane, 'seriatim', 'seriatim', 3);
    for (const id of [1, 2, 3]) await plane.setStatus(`pvc/data-seriatim-${id}`, { phase: 'Bound' });
    const upgrade = 'helm upgrade seriatim cluster/helm --reset-then-reuse-values --set';
    await expect(plane.run(upgrade, 'storage.size=100Gi')).rejects.toThrow('Forbidden');

    const page = readFileSync(join(repository, 'docs/operating/kubernetes.md'), 'utf8');
    await plane.run('sh -ec', /# Grow the disks.*?```sh\n(.*?)```/s.exec(page)?.[1] ?? 'false');
    await expect
      .poll(() => plane.get('statefulset seriatim'), PATIENCE)
      .toMatchObject({ status: { updatedReplicas: 3 } });
    await plane.run(upgrade, 'nodes=4');
    const after = await podsOf(plane, 'seriatim', 'seriatim', 4);
    expect(after.slice(0, 3)).toMatchObject(before.map(({ metadata: { uid } }) => ({ metadata: { uid } })));
    const sizes = 'kubectl get pvc -l app.kubernetes.io/instance=seriatim -o jsonpath={..spec..storage}';
    expect(await plane.run(sizes)).toBe('100Gi 100Gi 100Gi 100Gi');
  });
});
