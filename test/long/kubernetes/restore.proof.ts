/** One cluster of the chart, from a certificate as cert-manager writes it to a restore. */
import { execFile } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { connect } from 'node:tls';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { seriatim } from '../../support/command.ts';
import { ControlPlane, PATIENCE } from './control-plane.ts';
import { addressOf, PodProcess, podsOf } from './pod-process.ts';

const VALUES = `--set tls.issuerRef.name=own,tls.secret=tls,credentialsSecret=credentials
  --set clientsFrom[0].ipBlock.cidr=10.0.0.0/8
  --set backup.to=/backups/shop,backup.claim=backups,backup.every=1s`;

const plane = new ControlPlane();
const path = (name: string): string => join(plane.directory, name);
let nodes: PodProcess[] = [];
let restoreValues = '';
afterAll(() => plane.destroy());

/** Plays cert-manager, and gives the serial number. */
async function issue(): Promise<string> {
  const { spec } = await plane.get<{ spec: { secretName: string; dnsNames: string[] } }>('certificate shop');
  const hosts = spec.dnsNames.map((name) =>
    name.replace(/^(shop-\d)\.shop-nodes\.default\.svc$/, (_, pod: string) => addressOf(pod)),
  );
  await seriatim([], 'certificates', 'create', '--out', path('issuer'), '--node', `1=${hosts.join(',')}`);
  const files = { 'tls.crt': 'node-1.pem', 'tls.key': 'node-1.key', 'ca.crt': 'authority.pem' };
  for (const [key, file] of Object.entries(files))
    cpSync(path(`issuer/${file}`), path(`${spec.secretName}/${key}`));
  return new X509Certificate(readFileSync(path('issuer/node-1.pem'))).serialNumber;
}

async function servedSerialNumber({ pod }: PodProcess): Promise<string> {
  const socket = connect({
    host: addressOf(pod.metadata.name),
    port: 7301,
    ca: readFileSync(path('tls/ca.crt')),
  });
  await once(socket, 'secureConnect');
  const { serialNumber } = socket.getPeerCertificate();
  socket.destroy();
  return serialNumber;
}

async function startNodes(release: string): Promise<void> {
  nodes = (await podsOf(plane, release, 'seriatim', 3)).map((pod) => new PodProcess(plane, pod));
  for (const node of nodes) await node.reportReady();
}

async function asAdmin(line: string): Promise<string> {
  const env = { ...nodes[0]?.environment, SERIATIM_TOKEN_FILE: path('credentials/admin-token') };
  return (await promisify(execFile)('seriatim', line.split(' '), { env })).stdout;
}

/** Waits for a backup that begins from now on, and gives its time. */
function nextBackup(): Promise<string> {
  const now = Date.now();
  return vi.waitFor(async () => {
    const { timeMs } = JSON.parse(await asAdmin(`backup list ${path('backups/shop')} --json`)).at(-1);
    expect(timeMs).toBeGreaterThan(now);
    return new Date(timeMs).toISOString();
  }, PATIENCE);
}

describe('a cluster of the chart', () => {
  beforeAll(async () => {
    await plane.start();
    await plane.define('Certificate', 'cert-manager.io');
    await plane.run(`helm install shop cluster/helm ${VALUES}`);
    await issue();
    for (const key of ['cluster-secret', 'admin-token'])
      cpSync(path(`issuer/${key}`), path(`credentials/${key}`));
    await startNodes('shop');
  });

  it('serves a renewed certificate without a restart', async () => {
    const renewed = await issue();
    for (const node of nodes) await expect.poll(() => servedSerialNumber(node)).toBe(renewed);
  });

  it('sees a second cluster secret without a restart', async () => {
    writeFileSync(path('credentials/cluster-secret.next'), 'n'.repeat(64));
    await expect.poll(() => asAdmin('doctor')).toContain('All nodes accept the next cluster secret');
    rmSync(path('credentials/cluster-secret.next'));
  });

  it('admits the backup pod, which no Service or disruption budget selects', async () => {
    await podsOf(plane, 'shop', 'seriatim-backup', 1);
    const selected = async (object: string, field: string): Promise<string> => {
      const labels = JSON.parse(await plane.run(`kubectl get ${object} -o jsonpath={.spec.${field}}`));
      const selector = Object.entries(labels).map((label) => label.join('='));
      return plane.run('kubectl get pods -o jsonpath={.items[*].metadata.name} -l', selector.join(','));
    };
    expect(await selected('service/shop', 'selector')).toBe('shop-1 shop-2 shop-3');
    expect(await selected('service/shop-nodes', 'selector')).toBe('shop-1 shop-2 shop-3');
    expect(await selected('pdb/shop', 'selector.matchLabels')).toBe('shop-1 shop-2 shop-3');
    const clients = 'ingress[?(@.ports[0].port=="client")].from[0].podSelector.matchLabels';
    expect(await selected('networkpolicy/shop', clients)).toMatch(/^shop-backup-\S+$/);
  });

  it('makes backups with only a token and the authority', async () => {
    await asAdmin('topic create orders --partitions 1');
    await asAdmin('produce orders --group g --value early');
    mkdirSync(path('shop-backup'));
    writeFileSync(path('shop-backup/token'), await asAdmin('token create --name backup --allow backup:*'));
    const [backup] = (await podsOf(plane, 'shop', 'seriatim-backup', 1)).map(
      (pod) => new PodProcess(plane, pod),
    );
    expect(readdirSync(dirname(backup?.environment['SERIATIM_TOKEN_FILE'] ?? ''))).toEqual([
      'authority.pem',
      'token',
    ]);
    restoreValues = `${VALUES} --set restore.from=/backups/shop,restore.at=${await nextBackup()}`;
    await asAdmin('produce orders --group g --value late');
    await nextBackup();
    expect(await backup?.stop()).toBe(0);
  });

  it('is restored to the chosen time, and starts only when all volumes are ready', async () => {
    await Promise.all(nodes.map((node) => node.stop()));
    await plane.run(`helm install copy cluster/helm ${restoreValues},restore.from=/backups/typo`);
    await plane.run(`helm upgrade copy cluster/helm ${restoreValues}`);
    await expect
      .poll(() => plane.run('kubectl get pods -o jsonpath={..args}'), PATIENCE)
      .not.toContain('typo');
    const start = 'helm upgrade copy cluster/helm --reset-then-reuse-values --set restore.from=';
    for (const pod of await podsOf(plane, 'copy', 'seriatim-restore', 3)) {
      await expect(plane.run(start)).rejects.toThrow('the restore is not complete');
      expect(await new PodProcess(plane, pod).reportEnd()).toBe(0);
    }
    expect(await plane.run('kubectl get statefulset,deployment -o name')).not.toContain('copy');
    await plane.run('kubectl wait --for condition=Complete job --all');
    await plane.run(start);
    await startNodes('copy');
    expect((await asAdmin('read orders --until-end')).match(/early|late/g)).toEqual(['early']);
  });

  it('keeps its nodes and claims, and restores nothing, if the restore values come back', async () => {
    const state = (): Promise<string> =>
      plane.run('kubectl get statefulset,job,pvc -o jsonpath={.items[*].spec}');
    const before = await state();
    expect(await plane.run(`helm upgrade copy cluster/helm ${restoreValues}`)).toContain('restores nothing');
    expect(await state()).toBe(before);

    const rollback = expect(plane.run('helm rollback copy 2')).rejects.toThrow('refuses-rollback-to-restore');
    await vi.waitFor(
      () => plane.setStatus('pod/copy-refuses-rollback-to-restore', { phase: 'Failed' }),
      PATIENCE,
    );
    await rollback;
    expect(await state()).toBe(before);
    await plane.run('helm rollback copy');
    expect(await state()).toBe(before);

    await plane.run('helm uninstall copy');
    expect(await plane.run(`helm install copy cluster/helm ${restoreValues}`)).toContain('restores nothing');
    expect(await state()).toBe(before);
    expect(await plane.run('kubectl get pvc -o jsonpath={..deletionTimestamp}')).toBe('');
  });
});
