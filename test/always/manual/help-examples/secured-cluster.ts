/** The examples about access and nodes, on three nodes with TLS. */
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { run } from '../../../../packages/cli/src/program.ts';
import { Sink } from '../../../../packages/cli/test/sink.ts';
import { until } from '../../../../scripts/lib/node-process.mjs';
import { ProcessCluster } from '../../../support/process-cluster.ts';
import { callHttp } from '../../../support/security-probe.ts';
import { TestSecurity } from '../../../support/test-security.ts';
import type { Scenario, Setting } from './scenario.ts';

interface Nodes extends Setting {
  readonly cluster: ProcessCluster;
  readonly security: TestSecurity;
  /** What `token create` has printed. */
  token: string;
}

const certificate = (name: string) => new X509Certificate(readFileSync(`certificates/${name}.pem`));

const withNewNode = async (line: string, { cluster }: Nodes): Promise<string> =>
  line.replace(/--peer \S+/, `--peer ${await cluster.launchNew()}`);

/** Any node may answer a list from its own state, so all of them must have the last change. */
async function catchUp({ cluster, security }: Nodes): Promise<void> {
  const credentials = { token: security.admin.token, tls: security.tls };
  const indexOf = async ({ id }: { id: number }): Promise<number> => {
    const port = cluster.ports[id - 1]?.http ?? 0;
    const { text } = await callHttp(port, credentials, '/api/DescribeCluster', { nodesOnly: true });
    return JSON.parse(text).metaIndex;
  };
  let newest: number | undefined;
  await until('all nodes have the last change', 30_000, async () => {
    const indexes = await Promise.all(cluster.nodes.filter(({ running }) => running).map(indexOf));
    if (!indexes.every(Number.isInteger)) return false;
    newest ??= Math.max(...indexes);
    return Math.min(...indexes) >= newest;
  });
}

const lacks = (name: string) => async (nodes: Nodes) => {
  await catchUp(nodes);
  return (await nodes.cluster.admin.identities.list()).every((identity) => identity.name !== name);
};

const nodeOf = async ({ cluster }: Nodes, id: number) =>
  (await cluster.admin.nodes.list()).nodes.find((node) => node.id === id);

/** A removed node still lists itself, until it learns of its removal and ends. */
async function isRemoved(nodes: Nodes, id: number): Promise<boolean> {
  await until(`the end of node ${id}`, 30_000, () => !nodes.cluster.node(id).running);
  return (await nodeOf(nodes, id)) === undefined;
}

export const SECURED_CLUSTER: Scenario<Nodes> = {
  async start(onEnd) {
    const security = await TestSecurity.create(5);
    onEnd(() => security.destroy());
    const cluster = await ProcessCluster.start({ security });
    onEnd(() => cluster.destroy());
    await cluster.admin.topics.create({ name: 'orders', partitions: 2 });
    return {
      cluster,
      security,
      token: '',
      get env() {
        const running = cluster.endpoints.filter((_, at) => cluster.node(at + 1).running);
        return {
          SERIATIM_ENDPOINTS: running.join(),
          SERIATIM_TLS_AUTHORITY: security.tls.authorityFile,
          SERIATIM_TOKEN: security.admin.token,
        };
      },
    };
  },
  trials: {
    status: { before: catchUp, prints: /^Healthy: 3 nodes up, 2 partitions, all in sync/m },
    'cluster status': { prints: /^\{"nodes":\[\{"id":1,.*"id":3,.*"topic":"orders"/ },
    'cluster upgrade': { prints: /^3\t.*The cluster has feature level \d/ms },
    'cluster upgrade #2': { prints: /^The upgrade is finished/ },

    whoami: { prints: /^Allowed\tadmin:\*$/m },
    'token create': {
      prints: /^\S{20,}\nCreated the token of "billing"/,
      holds(nodes, printed) {
        [nodes.token = ''] = printed.split('\n');
        return nodes.token !== '';
      },
    },
    'token list': { before: catchUp, prints: /^billing\ttoken\tconsume:orders produce:invoices\t/m },
    audit: {
      async before(nodes) {
        const { cluster, env, token } = nodes;
        const terminal = { stdout: new Sink(), stderr: new Sink(), env: { ...env, SERIATIM_TOKEN: token } };
        await run(['topic', 'delete', 'orders', '--yes'], terminal);
        await until('the refusal is recorded', 30_000, async () => {
          return (await cluster.admin.audit.list({ who: 'billing' })).length > 0;
        });
        await catchUp(nodes);
      },
      prints: /\tbilling\t.*\tDeleteTopic\tPERMISSION_DENIED\t/,
    },
    'token revoke': { prints: /^Revoked "billing"/, holds: lacks('billing') },
    'certificates create': {
      prints: /admin-token.*authority\.pem.*node-3\.pem/s,
      holds: () => certificate('node-2').checkIP('10.0.0.2') !== undefined,
    },
    'certificates create #2': {
      prints: /^Wrote certificates.client-shop\.key/,
      holds: () => certificate('client-shop').verify(certificate('authority').publicKey),
    },
    'certificates allow': { prints: /"shop" have these rights/ },
    'certificates list': { before: catchUp, prints: /^shop\tcertificate\tproduce:orders\t/m },
    'certificates revoke': { prints: /^Revoked "shop"/, holds: lacks('shop') },

    'node replace': {
      adapt: withNewNode,
      prints: /^Node 4 is added.*Done\. The change is complete/s,
      holds: async (nodes, printed) =>
        (await isRemoved(nodes, 1)) && !printed.includes('no move is possible'),
    },
    'node add': { adapt: withNewNode, prints: /^Node 5 is added/ },
    'node list': { prints: /^5\t\S+\tactive\t.*\t[12]\t\d$.*^No replica moves/ms },
    'node drain': {
      prints: /^Node 5 gives its replicas away.*Done/s,
      holds: async (nodes) => (await nodeOf(nodes, 5))?.replicas === 0,
    },
    'node drain #2': {
      prints: /^Node 5 is active again/,
      holds: async (nodes) => (await nodeOf(nodes, 5))?.state === 'active',
    },
    'node remove': {
      prints: /^Node 5 leaves.*Done/s,
      holds: (nodes) => isRemoved(nodes, 5),
    },
    'cluster recover': {
      async before(nodes) {
        const { cluster } = nodes;
        // Otherwise node 4 might still count node 5 as a member.
        await catchUp(nodes);
        // This client began with nodes 1 to 3, and needs up to 15 s to find node 4 by itself.
        await cluster.admin.cluster.get();
        for (const id of [2, 3]) await cluster.kill(cluster.node(id));
        await until('node 4 misses the others', 30_000, async () => {
          const { nodes: seen } = await cluster.admin.cluster.get();
          return seen.every(({ id, alive }) => alive === (id === 4));
        });
        // A shard that node 4 leads counts as sound until its last confirmation is too old.
        await until('no shard has a majority', 30_000, async () => {
          const shards = await cluster.admin.cluster.recover({ lostNodes: [2, 3], acceptDataLoss: false });
          return shards.length === 3;
        });
      },
      prints: /^meta\tnode 4\t.*^orders\/1\tnode 4\t.*NOTHING WAS CHANGED/ms,
      exitCode: 1,
    },
    'cluster recover #2': {
      prints: /^RECOVERED/m,
      holds: async ({ cluster }) => (await cluster.leaderOf('orders', 1)).id === 4,
    },
  },
};
