/** The examples for which one node is enough. */
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { Cluster, type Consumer } from '@seriatim/client';
import { until } from '../../../../scripts/lib/node-process.mjs';
import { freePortRange } from '../../../support/free-ports.ts';
import { startDev, TestingClient } from '../../../support/test-node.ts';
import type { Scenario, Setting, Trial } from './scenario.ts';

interface OneNode extends Setting {
  readonly cluster: Cluster;
  readonly clock: TestingClient;
  /** The consumers that run. */
  readonly consumers: Pick<Consumer, 'close' | 'events'>[];
}

type Trials = Record<string, Trial<OneNode>>;

const WAIT_MILLISECONDS = 30_000;
/** `dev` also needs the ports that are 100 and 200 higher. */
const DEV_PORTS = 201;
const CUSTOMERS = Array.from({ length: 12 }, (_, at) => `customer-${at}`);

const onFreePort = async (line: string): Promise<string> =>
  `${line} --port ${await freePortRange(DEV_PORTS)}`;

const send = ({ cluster }: OneNode, groups: readonly string[]) =>
  cluster.producer().send(
    'orders',
    groups.map((group) => ({ group, value: 'placed' })),
  );

const routeOf = ({ cluster }: OneNode) => cluster.admin.routes.get('orders', 'order-17');

const isState =
  (state: string, group = 'order-17') =>
  async ({ cluster }: OneNode): Promise<boolean> =>
    (await cluster.admin.groups.get('orders', 'billing', group)).state === state;

const isRepair =
  (state: string) =>
  async ({ cluster }: OneNode): Promise<boolean> =>
    (await cluster.admin.repairs.list())[0]?.state === state;

const balanceOf = async ({ cluster }: OneNode): Promise<string | undefined> =>
  (await cluster.admin.subscriptions.state('accounts', 'ledger', 'ann'))?.toString();

/** Keeps a consumer until the next call of `closeConsumers`. The listeners keep it from logging. */
function keep(node: OneNode, consumer: OneNode['consumers'][number]): void {
  consumer.events.on('connected', () => {}).on('parked', () => {});
  node.consumers.push(consumer);
}

async function closeConsumers({ consumers }: OneNode): Promise<void> {
  await Promise.all(consumers.splice(0).map((consumer) => consumer.close()));
}

const MESSAGES: Trials = {
  'topic create': { prints: /^orders\t8\t1\tfor ever\t/m },
  'topic create #2': { prints: /^mail\t2\t1\t7 d/m },
  'topic alter': { prints: /^mail\t2\t1\t30 d/m },
  'topic list': { prints: /^mail\t.*\norders\t|^orders\t.*\nmail\t/m },
  topics: { prints: /^\{"topics":\[.*"name":"orders"/ },
  'topic describe': { prints: /^8 partitions, all in sync/m },
  'subscription create': { prints: /^orders\tbilling\tready\tearliest\t/m },
  'subscription alter': { prints: /parks its group after 10 failures/ },
  produce: { prints: /^stored as message 1 of order-17/ },
  consume: { prints: /^\{.*"group":"order-17",.*"attempt":1,.*"value":"placed"\}\n$/ },
  'produce #2': {
    before: () => writeFileSync('orders.csv', 'order,event\norder-17,paid\norder-18,placed\n'),
    prints: /^2 messages stored in 2 groups/,
  },
  read: { prints: /^(?:\{.*"group":"order-1[78]".*\}\n){3}$/ },
  'read #2': { prints: /^\{.*"group":"order-17","sequence":2,.*paid.*\}\n$/ },
  'subscription list': { prints: /^orders\tbilling\tready\t2\t0\t0\tno consumer$/m },
  'subscription describe': { prints: /^Subscription\tbilling of orders$.*^2 messages waiting/ms },
  'subscription lag': { prints: /^order-18\t\d\t1\tready$.*^2 messages waiting/ms },
  'group list': { prints: /^order-17\t\d\t1\tready$/m },
  'consume #2': { prints: /^(?:\{.*"group":"order-1[78]".*\}\n){2}$/ },
  'timer list': {
    before: ({ cluster }) =>
      cluster
        .producer()
        .schedule('orders', { group: 'order-17', name: 'payment', value: 'late', after: '1d' }),
    prints: /^order-17\tpayment\t/m,
  },
  'timer read': { prints: /^\{"name":"payment",.*"value":"late"\}\n$/ },
  'timer cancel': { prints: /^timer payment of order-17 cancelled/ },
  'group rewind': { prints: /^2 messages will be delivered again/, holds: isState('ready') },
  'subscription pause': { prints: /billing of orders is paused/, holds: isState('paused') },
  'subscription resume': { prints: /billing of orders is resumed/, holds: isState('ready') },
  'subscription pause #2': { prints: /"order-17" is paused/, holds: isState('paused') },
  'group waiting': { prints: /^order-17\tpaused\t/m },
  'subscription resume #2': { prints: /"order-17" is resumed/, holds: isState('ready') },
  'subscription actions': { prints: /\tresume\torder-17\t.*\tpause\torder-17\t.*\trewind\torder-17\t/s },
};

const FAILURES: Trials = {
  'subscription consumers': {
    async before(node) {
      const billing = node.cluster.consumer({ topic: 'orders', subscription: 'billing', name: 'worker-1' });
      keep(node, billing);
      void billing.run((message) => void message.reject('no such customer'));
      await send(node, ['order-18']);
      for (const group of ['order-17', 'order-18'])
        await until(`${group} is parked`, WAIT_MILLISECONDS, () => isState('parked', group)(node));
    },
    prints: /^worker-1\t8$/m,
  },
  'group parked': { before: closeConsumers, prints: /^order-17\t.*no such customer.*^2 groups parked/ms },
  // The node keeps its overview for a moment.
  'group causes': { before: ({ clock }) => clock.advance(2_000), prints: /^\w+\t2\t.*no such customer$/m },
  doctor: { prints: /parked.*Runbook \d+/s, exitCode: 1 },
  'group explain': { prints: /^State\tparked.*^Reason\t.*no such customer/ms },
  'group resolve': { prints: /^the group continues: 2 messages to deliver/, holds: isState('ready') },
  'group resolve #2': { prints: /^State\trunning$.*^Repair 1 of 1 group runs/ms },
  'repair list': { prints: /^1\torders billing\tall\trunning\t/m },
  'repair pause': { prints: /^Repair 1 is paused/, holds: isRepair('paused') },
  'repair continue': { prints: /^Repair 1 is running/, holds: isRepair('running') },
  'repair cancel': { prints: /^Repair 1 is cancelled/, holds: isRepair('cancelled') },
  'subscription reset': { prints: /^1 message would be delivered again.*^Nothing was changed/ms },
  'subscription reset #2': { prints: /delivered again, 3 are left out/, holds: isState('drained') },
  'group cancel': {
    before: async ({ cluster }) =>
      void (await cluster.admin.groups.rewind('orders', 'billing', 'order-17', 1)),
    prints: /^1 message cancelled/,
  },
  'subscription delete': {
    prints: /^subscription billing of orders deleted/,
    holds: async ({ cluster }) => (await cluster.admin.subscriptions.list('orders')).length === 0,
  },
};

const STEPS: Trials = {
  call: {
    async before(node) {
      const { cluster } = node;
      await cluster.admin.topics.create({ name: 'accounts', partitions: 1 });
      await cluster.admin.subscriptions.create({ topic: 'accounts', name: 'ledger', steps: true });
      const ledger = cluster.consumer({ topic: 'accounts', subscription: 'ledger', steps: true });
      keep(node, ledger);
      void ledger.run(({ value }, step) => {
        step.set(value);
        step.reply(`balance: ${value}`);
      });
    },
    prints: /^balance: 500\n$/,
  },
  'group state': { before: closeConsumers, prints: /^500$/ },
  'group states': { prints: /^\{"group":"ann","state":"500"\}\n$/ },
  'group set-state': {
    before: () => writeFileSync('state.json', '450'),
    prints: /^the state is set/,
    holds: async (node) => (await balanceOf(node)) === '450',
  },
  'group set-state #2': {
    prints: /^the state is removed/,
    holds: async (node) => (await balanceOf(node)) === undefined,
  },
  'group delete': { prints: /^group "ann" deleted, up to message 1/ },
  'subscription create #2': { prints: /^orders\tcheckout\tready\t/m },
};

const ROUTES: Trials = {
  'route get': { prints: /^order-17\t\d\tnode 1\t2\t/m },
  'route list': { prints: /^order-17\t.*\norder-18\t/m },
  'route move': {
    before: ({ cluster }) => cluster.admin.routes.move('orders', ['order-17'], 0),
    prints: /^1 group now in partition 3/,
    holds: async (node) => (await routeOf(node)).partition === 3,
  },
  'operation list': { prints: /^move 1 group\torders, to partition 3\t/m },
  'route pin': { prints: /^pinned to partition 5/, holds: async (node) => (await routeOf(node)).pinned },
  'route unpin': {
    prints: /^the group may move again/,
    holds: async (node) => !(await routeOf(node)).pinned,
  },
  'route move #2': {
    async before(node) {
      await send(node, CUSTOMERS);
      await node.cluster.admin.routes.move('orders', CUSTOMERS, 3);
    },
    prints: /^10 groups now in partition 4/,
  },
};

const OTHERS: Trials = {
  'outbox forget': {
    async before({ cluster }) {
      const backlog = { oldestMs: 0, stops: [] };
      const report = { name: 'shop.public.seriatim_outbox', key: '7', backlog, errorCode: '' };
      await cluster.retrying('ReportOutbox', {}, ({ connection, timeoutMilliseconds }) =>
        connection.call('ReportOutbox', report, timeoutMilliseconds),
      );
    },
    prints: /^The cluster has forgotten outbox /m,
  },
  'backup create': { prints: /^Backed up 3 topics/m },
  'backup expect': { prints: /^The cluster expects no backups to \S+backups.shop\.$/m },
  'backup list': { prints: /^\S+Z\t\S+\t3\t/m },
  'backup verify': { prints: /^orders\t8\t1\t\d+\tsound$.* is sound/ms },
  'backup restore': {
    async before() {
      const address = `127.0.0.1:${await freePortRange(1)}`;
      const settings = { nodeId: 1, dataDirectory: 'restored', peers: [{ id: 1, address }] };
      writeFileSync('node-1.json', JSON.stringify(settings));
    },
    prints: /^Restored 3 topics .* for node 1 /m,
    holds: () => readdirSync('restored').length > 0,
  },
  'backup import': { prints: /^Imported [\d,]+ messages? .* into the new topic "old-orders"/m },
  bench: { prints: /^produce: messages\/s\t\d.*(?<!\d)0 not stored, 0 out of order/ms },
  sqs: {
    adapt: (line) => `${line} --port 0`,
    keepsRunning: true,
    prints: /^Ready: SQS clients connect to http/m,
  },
  dev: { adapt: onFreePort, inShell: true, keepsRunning: true, prints: /^Ready: .*\nConsole: http/m },
  'dev #2': {
    adapt: onFreePort,
    inShell: true,
    keepsRunning: true,
    prints: /^Ready: /m,
    holds: () => existsSync('dev-data'),
  },
  completion: {
    adapt: (line) => `${line}; complete -p seriatim`,
    inShell: true,
    prints: /^complete .*-F _seriatim seriatim$/m,
  },
};

export const ONE_NODE: Scenario<OneNode> = {
  async start(onEnd) {
    const dev = startDev(['--test-clock']);
    onEnd(async () => void (await dev.end()));
    const address = await dev.address();
    const cluster = new Cluster({ endpoints: [address], quiet: true });
    const node = {
      cluster,
      clock: new TestingClient(address),
      consumers: [],
      env: { SERIATIM_ENDPOINTS: address, SERIATIM_YES: '1' },
    };
    onEnd(async () => {
      await closeConsumers(node);
      node.clock.close();
      cluster.close();
    });
    return node;
  },
  trials: { ...MESSAGES, ...FAILURES, ...STEPS, ...ROUTES, ...OTHERS },
};
