/** Lists the parts of the public API that only a running node shows, one fact a line. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type * as client from '@seriatim/client';
import { load, protoLines, runCommand } from './declared-api.ts';

/** A node without topics, which is alone in its cluster. */
export interface ServingNode {
  readonly endpoint: string;
  readonly httpAddress: string;
  /** For files that the commands read and write. */
  readonly directory: string;
}

/**
 * Commands whose JSON output is recorded. A command runs again until its output has the text after
 * `=>`. `PARK` parks the group `a`, and `@` stands for the directory.
 */
const COMMANDS = `
topic create t --partitions 2 --replicas 1
topic alter t --groups-max 1000
subscription create t s
subscription create t all
subscription alter t s --max-deliveries 3
produce t --file @/lines --group-field id
SEND
read t --until-end
consume t --subscription all --max 4
produce t --group b --value 1
topic list
topic describe t
cluster status => "topic":"t"
route get t a
route list t
PARK
subscription list
subscription describe t s => "parked"
subscription lag t s => "parked"
group list t s => "parked"
produce t --group a --value 1 --after 1d --timer n
timer list t
timer read t a
group explain t s a
timer cancel t a n
group parked t s
group waiting t s
group causes t s => spoiled
doctor => park
METRICS
group resolve t s a --retry --why test
group rewind t all a 1
subscription pause t s
subscription resume t s
subscription actions t s
subscription consumers t s
group resolve t s --all --retry
PARK
group resolve t s --cause all --retry --detach
repair list
subscription reset t all --from latest
route pin t b
route unpin t b
route move t b --to 0
operation list
node list
cluster upgrade
whoami
backup create @/backup
backup list @/backup
backup verify @/backup
bench --messages 40 --groups 2 --partitions 1 --replicas 1 --consume
subscription create t steps --steps
produce t --group d --value 1 --id i
group set-state t steps d --raw --file @/lines
group state t steps d
group states t steps
group delete t d --yes
subscription delete t s
topic delete t`;
const PAGES = ['/', '/runbooks', '/livez', '/readyz', '/metrics'];
const WRONG_USAGE = 2;
const TRIES_MAX = 200;
const PAUSE_MILLISECONDS = 100;

/** JSON fields of the commands, HTTP routes and metrics of the built checkout `root`. */
export async function servedLines(root: string, node: ServingNode): Promise<string[]> {
  const library = await load<typeof client>(root, 'client');
  const cluster = new library.Cluster({ endpoints: [node.endpoint] });
  writeFileSync(join(node.directory, 'lines'), '{"id":"a"}\n{"id":"a"}\n');
  const lines = await routeLines(root, node);
  try {
    for (const command of COMMANDS.trim().split('\n')) {
      if (command === 'SEND') await sendBytes(library, cluster);
      else if (command === 'PARK') await park(library, cluster);
      else if (command === 'METRICS') lines.push(...(await metricLines(node)));
      else lines.push(...(await outputLines(root, node, command)));
    }
    return lines;
  } finally {
    cluster.close();
  }
}

async function outputLines(root: string, node: ServingNode, line: string): Promise<string[]> {
  const [command = '', awaited = ''] = line.split(' => ');
  const words = [...command.split(' ').map((word) => word.replace('@', node.directory)), '--json'];
  const env = { SERIATIM_ENDPOINTS: node.endpoint };
  let { code, output } = await runCommand(root, words, env);
  for (let tries = 1; code !== WRONG_USAGE && !output.includes(awaited) && tries < TRIES_MAX; tries++) {
    await sleep(PAUSE_MILLISECONDS);
    ({ code, output } = await runCommand(root, words, env));
  }
  const name = command.replace(/ (t|--\S+|@\S+)( .*)?$/, '');
  const values = output.split('\n').filter((text) => text !== '');
  return values.flatMap((text) => fieldLines(`json ${name} `, JSON.parse(text)));
}

function fieldLines(path: string, value: unknown): string[] {
  if (Array.isArray(value)) {
    // Whether a list of plain values has any depends on the machine and the moment.
    const objects = value.filter((one) => typeof one === 'object');
    return [`${path}: array`, ...objects.flatMap((one) => fieldLines(`${path}[]`, one))];
  }
  if (value === null) return [];
  if (typeof value !== 'object') return [`${path}: ${typeof value}`];
  return Object.entries(value).flatMap(([name, inner]) => fieldLines(`${path}.${name}`, inner));
}

/** Sends a message that has all fields, with content that is no text. */
async function sendBytes({ OrderedProducer }: typeof client, cluster: client.Cluster): Promise<void> {
  const producer = new OrderedProducer({ cluster });
  const value = Buffer.from([0xff]);
  const headers = [
    { name: 'bytes', value },
    { name: 'text', value: 'x' },
  ];
  await producer.sendMessageGroupBatch('t', 'b', [{ key: value, value, headers }]);
  await producer.sendMessageGroupBatch('t', 'c', [{ value: 'x' }]);
  await producer.close();
}

async function park({ SubscriptionAdmin }: typeof client, cluster: client.Cluster): Promise<void> {
  const consumer = cluster.consumer({ topic: 't', subscription: 's' });
  consumer.events.on('connected', () => {}).on('parked', () => {});
  for await (const message of consumer) if (message.group === 'a' && message.reject('spoiled')) break;
  await consumer.close();
  const { state } = await new SubscriptionAdmin({ cluster }).explainGroup('t', 's', 'a');
  if (state !== 'parked') throw new Error(`the group is ${state}`);
}

async function routeLines(root: string, { httpAddress }: ServingNode): Promise<string[]> {
  const statusOf = async (path: string): Promise<number> => {
    const response = await fetch(`http://${httpAddress}${path}`);
    await response.arrayBuffer();
    return response.status;
  };
  const lines: string[] = [];
  for (const page of PAGES) if ((await statusOf(page)) !== 404) lines.push(`route GET ${page}`);
  for (const line of protoLines(root)) {
    const call = / rpc (\w+)/.exec(line)?.[1];
    // A call that HTTP offers refuses GET as an invalid request.
    if (call && (await statusOf(`/api/${call}`)) === 400) lines.push(`route POST /api/${call}`);
  }
  return lines;
}

async function metricLines({ httpAddress }: ServingNode): Promise<string[]> {
  const text = await (await fetch(`http://${httpAddress}/metrics`)).text();
  return text.split('\n').flatMap((line) => {
    if (line.startsWith('# TYPE seriatim_')) return [`metric ${line.slice('# TYPE '.length)}`];
    const [, name, labels = ''] = /^(seriatim_\w+)\{(.*)\}/.exec(line) ?? [];
    return [...labels.matchAll(/(\w+)="[^"]*"/g)].map(([, label]) => `metric ${name} has ${label}`);
  });
}
