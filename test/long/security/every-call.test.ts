/**
 * Goes through the generated method table. A call that docs/operating/security.md does not list
 * fails.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ClusterAdmin } from '@seriatim/client';
import { drawToken, hashToken, type MethodName } from '@seriatim/protocol';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { callGrpc, callHttp, METHOD_NAMES, requestAbout, type Shown } from '../../support/security-probe.ts';
import { repository } from '../../support/source-files.ts';
import { TestSecurity } from '../../support/test-security.ts';

const ONLY_GRPC: readonly MethodName[] = [
  'OrderedProduceStream',
  'AwaitRepliesStream',
  'Produce',
  'Consume',
  'Work',
];
const RULES = readFileSync(join(repository, 'docs/operating/security.md'), 'utf8')
  .split('\n')
  .filter((line) => line.startsWith('|'));

let security: TestSecurity;
let cluster: ProcessCluster;
let admin: ClusterAdmin;
const tokens: string[] = [];

beforeAll(async () => {
  security = await TestSecurity.create();
  cluster = await ProcessCluster.start({ security });
  admin = cluster.admin;
  await admin.identities.createForCertificate({ name: 'root', allow: ['admin:*'] });
});
afterAll(async () => {
  await cluster?.destroy();
  security.destroy();
});

async function withToken(name: string, ...allow: string[]): Promise<Shown> {
  const token = await admin.identities.create({ name, allow });
  tokens.push(token);
  return { token, tls: security.tls };
}

const http = (node: number, shown: Shown, path: string, body?: object) =>
  callHttp(cluster.ports[node - 1]?.http ?? 0, shown, path, body);

async function counts(node: number, code: string): Promise<(name: string) => number> {
  const { text } = await http(node, security.admin, '/metrics');
  return (name) =>
    Number(
      text.split(`seriatim_refused_access_total{action="${name}",code="${code}"} `)[1]?.split('\n')[0] ?? 0,
    );
}

function logged(node: number): unknown[] {
  const lines = readFileSync(cluster.node(node).logFile, 'utf8').split('\n');
  return lines.filter((line) => line.includes('"msg":"audit"')).map((line) => JSON.parse(line));
}

test.each<[string, string, () => Promise<Shown>]>([
  ['no credentials', 'needs a token', async () => ({ tls: security.tls })],
  [
    'an unknown token',
    'not known',
    async () => ({ token: tokens[tokens.push(drawToken()) - 1] ?? '', tls: security.tls }),
  ],
  [
    'the hash of a token',
    'not known',
    async () => ({ token: hashToken(security.admin.token), tls: security.tls }),
  ],
  [
    'a foreign certificate',
    'UNABLE_TO_VERIFY',
    async () => ({ tls: await security.client('root', { foreign: true }) }),
  ],
  [
    'an expired certificate',
    'CERT_HAS_EXPIRED',
    async () => ({ tls: await security.client('root', { days: -0.5 }) }),
  ],
  [
    'a certificate without rights',
    'has no rights',
    async () => ({ tls: await security.client('bootstrap') }),
  ],
  [
    'a revoked token',
    'was revoked',
    async () => {
      const shown = await withToken('former', 'admin:*');
      expect((await http(1, security.admin, '/api/RevokeIdentity', { name: 'former' })).status).toBe(200);
      return shown;
    },
  ],
])('every call with %s is refused, counted and logged', async (_what, reason, show) => {
  const code = 'UNAUTHENTICATED';
  const shown = await show();
  const before = await counts(1, code);
  for (const name of METHOD_NAMES) {
    const request = requestAbout(name, 'orders');
    expect(await callGrpc(cluster.endpoints[0] ?? '', shown, name, request), name).toBe(code);
    const { status, text } = await http(1, shown, `/api/${name}`, request);
    expect([status, JSON.parse(text).error.code], name).toEqual([401, code]);
  }
  expect((await http(1, shown, '/metrics')).status).toBe(401);
  const [after, events] = [await counts(1, code), logged(1)];
  for (const action of METHOD_NAMES) {
    expect(after(action) - before(action), action).toBe(2);
    const event = { action, code, address: '127.0.0.1', detail: expect.stringContaining(reason) };
    expect(events).toContainEqual(expect.objectContaining(event));
  }
});

/** Whether the table in the documentation allows a call about the topic `orders` with a grant. */
function isAllowed(name: MethodName, grant: string): boolean {
  const rule = RULES.find((line) => line.includes(`\`${name}\``))
    ?.split('|')[1]
    ?.trim();
  if (rule === undefined) throw new Error(`docs/operating/security.md has no rule for ${name}`);
  const [right = '', topic] = grant.split(':');
  if (rule === 'valid credentials' || grant === 'admin:*') return true;
  if (grant === 'backup:*') return rule.includes('`backup:*`');
  if (rule.endsWith('`admin:*`') || (topic === 'order' && !rule.includes('on any topic'))) return false;
  // Only `admin` is two rights in one grant.
  if (rule.includes('and also')) return right === 'admin';
  const [ofOneGrant = ''] = rule.split(', or both');
  return right === 'admin' || rule.startsWith('any right on ') || ofOneGrant.includes(`\`${right}\``);
}

test.each([
  'produce:orders',
  'read:orders',
  'consume:ord*',
  'resolve:*',
  'backup:*',
  'admin:order',
  'admin:orders',
  'admin:*',
])('the grant %s allows exactly the documented calls', async (grant) => {
  const code = 'PERMISSION_DENIED';
  const who = grant.replace(/\W/g, '-');
  const shown = await withToken(who, grant);
  const before = await counts(2, code);
  for (const name of METHOD_NAMES) {
    const request = requestAbout(name, 'orders');
    const answer = await callGrpc(cluster.endpoints[1] ?? '', shown, name, request);
    expect(['UNAUTHENTICATED', 'INTERNAL', 'PEER_UNREACHABLE'], name).not.toContain(answer);
    expect(answer !== code, `${name}: ${answer}`).toBe(isAllowed(name, grant));
    const { status } = await http(2, shown, `/api/${name}`, request);
    if (ONLY_GRPC.includes(name)) expect(status, name).toBe(501);
    else expect(isAllowed(name, grant) ? [200, 400, 404] : [403], name).toContain(status);
  }
  const [after, events] = [await counts(2, code), logged(2)];
  for (const action of METHOD_NAMES.filter((name) => !isAllowed(name, grant))) {
    expect(after(action) - before(action), action).toBe(ONLY_GRPC.includes(action) ? 1 : 2);
    expect(events).toContainEqual(expect.objectContaining({ action, code, who }));
  }
});

test('no log and no listing holds a token, its hash or a key', async () => {
  const texts = [
    ...cluster.nodes.map(({ logFile }) => readFileSync(logFile, 'utf8')),
    JSON.stringify(await admin.audit.list({ limit: 4_000 })),
    (await http(1, security.admin, '/api/ListIdentities', {})).text,
  ].join();
  expect(texts).toContain('CreateIdentity');
  const secrets = [...tokens, security.admin.token].flatMap((token) => [token, hashToken(token)]);
  secrets.push('PRIVATE KEY', security.read('cluster-secret').trim());
  expect(secrets.filter((secret) => texts.includes(secret))).toEqual([]);
  expect(cluster.unexpectedEnds).toEqual([]);
});
