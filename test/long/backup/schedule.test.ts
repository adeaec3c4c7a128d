/** `backup create --every` as a process, with only the right `backup:*`. */
import { copyFileSync, rmSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { seriatim, startSeriatim } from '../../support/command.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { type Program, WAIT_MILLISECONDS } from '../../support/program.ts';
import { callHttp } from '../../support/security-probe.ts';
import { TestSecurity } from '../../support/test-security.ts';

const PATIENT = { timeout: WAIT_MILLISECONDS };
const allow = ['backup:*'];
let security: TestSecurity;
let nodes: ProcessCluster;

beforeAll(async () => {
  security = await TestSecurity.create(1);
  nodes = await ProcessCluster.start({ nodes: 1, security });
  await nodes.admin.topics.create({ name: 'orders', partitions: 1, replicas: 1 });
});
afterAll(async () => {
  await nodes?.destroy();
  security?.destroy();
});

function schedule(location: string, ...credentials: string[]): Program {
  vi.stubEnv('SERIATIM_TLS_AUTHORITY', security.tls.authorityFile);
  const program = startSeriatim(
    nodes.endpoints,
    'backup',
    'create',
    location,
    '--every',
    '1s',
    ...credentials,
  );
  onTestFinished(async () => void (await program.end('SIGKILL')));
  return program;
}

async function printsNext(program: Program, text: string): Promise<void> {
  program.stderr = '';
  await program.printed(text);
}

async function metric(name: string, location: string): Promise<string | undefined> {
  const { text } = await callHttp(nodes.ports[0].http, security.admin, '/metrics');
  return text.split(`seriatim_backup_${name}_seconds{location="${location}"} `)[1]?.split('\n')[0];
}

it('goes on after failures, reads a new token, and is expected until an operator ends that', async () => {
  const [location, tokenFile] = [security.file('by-token'), security.file('backup.token')];
  writeFileSync(tokenFile, await nodes.admin.identities.create({ name: 'first', allow }));
  writeFileSync(location, 'not a directory');
  const program = schedule(location, '--token-file', tokenFile);
  await program.printed('Trying again in 1 s');
  expect(await metric('overdue', location)).toBe('0');
  expect(await metric('last_success_timestamp', location)).toBeUndefined();
  rmSync(location);
  await program.printed('Backed up 1 topic');

  await nodes.admin.identities.delete('first');
  await printsNext(program, 'error: UNAUTHENTICATED');
  const renewedAt = Date.now();
  writeFileSync(tokenFile, await nodes.admin.identities.create({ name: 'second', allow }));
  await printsNext(program, 'Backed up 1 topic');
  expect(await program.end('SIGTERM')).toBe(0);

  await nodes.killAll();
  await nodes.startAll();
  expect(Number(await metric('last_success_timestamp', location))).toBeGreaterThan(renewedAt / 1_000);
  expect(await metric('overdue', location)).toBe('0');
  const ended = await seriatim(
    nodes.endpoints,
    'backup',
    'expect',
    `${location}/`,
    'never',
    '--token',
    security.admin.token,
  );
  expect(ended.stderr).toContain(`expects no backups to ${location}.`);
  expect(await metric('overdue', location)).toBeUndefined();
});

it('reads a renewed certificate, and ends on SIGTERM while it waits for the cluster', async () => {
  const location = security.file('by-certificate');
  await nodes.admin.identities.createForCertificate({ name: 'backup', allow });
  const { certificateFile, keyFile } = await security.client('backup', { days: -0.5 });
  const program = schedule(
    location,
    '--tls-certificate',
    certificateFile,
    '--tls-key',
    keyFile,
    '--timeout',
    '1h',
  );
  await program.printed('CERT_HAS_EXPIRED');
  const renewed = await security.client('backup');
  copyFileSync(renewed.certificateFile, certificateFile);
  copyFileSync(renewed.keyFile, keyFile);
  await expect.poll(() => metric('last_success_timestamp', location), PATIENT).toBeDefined();
  expect(await program.end('SIGINT')).toBe(0);

  await nodes.killAll();
  const waiting = schedule(location, '--timeout', '1h');
  await waiting.printed('No answer from');
  expect(await waiting.end('SIGTERM')).toBe(0);
  expect(waiting.stderr).not.toContain('error');
  expect(await seriatim([], 'backup', 'verify', location)).toMatchObject({ code: 0 });
});
