import { resolve } from 'node:path';
import { parseArgs } from 'node:util';

/** In the order of their turns, so that a client runs close to the one that it is compared with. */
export const CLIENTS = [
  'typescript',
  'go',
  'nats.go',
  'java',
  'jnats',
  'python',
  'nats-py',
  'python-async',
] as const;
export type Client = (typeof CLIENTS)[number];

/** Seriatim's clients, each with the clients of NATS that it is compared with. */
export const RIVALS: Readonly<Partial<Record<Client, readonly Client[]>>> = {
  typescript: ['nats.go'],
  go: ['nats.go'],
  java: ['nats.go', 'jnats'],
  python: ['nats-py'],
  'python-async': ['nats-py'],
};

/** Only Seriatim's clients take these loads, in short turns. */
const ONE_KEY_LOADS = ['one-key-calls', 'one-key-sends', 'one-key-ids'] as const;
export type OneKeyLoad = (typeof ONE_KEY_LOADS)[number];
export const hasOneKey = (load: Load): load is OneKeyLoad => ONE_KEY_LOADS.some((one) => one === load);

export const LOADS = ['consume-1', 'consume-200', 'produce', ...ONE_KEY_LOADS] as const;
export type Load = (typeof LOADS)[number];

/** The messages of a group in `consume-200`. */
export const LONG_GROUP_MESSAGES = 200;

export const USAGE = `Usage: npm run bench -- clients [OPTIONS]
  --clients A,B  only these: ${CLIENTS.join(' ')}
  --loads A,B    only these: ${LOADS.join(' ')}
  --compare DIR  also measure the clients and nodes of this built clone
  --worker A     this client answers all calls (each answers its own)
  --rounds N     how many rounds to measure (5)
  --messages N   the messages of a turn, a multiple of ${LONG_GROUP_MESSAGES} (100000)
  --seconds N    end a turn early after this time (10; on one key 0.5)
  --warm-up N    the seconds for which each client repeats each load first (10; on one key 1)
SERIATIM_NODE_FLAGS gives options of Node, such as --cpu-prof, to Seriatim's nodes.`;

export interface Options {
  readonly clients: readonly Client[];
  readonly loads: readonly Load[];
  readonly rounds: number;
  readonly messages: number;
  readonly otherClone: string | undefined;
  readonly worker: Client | undefined;
  /** The defaults of these two depend on the load. */
  readonly turnSecondsMax: number | undefined;
  readonly warmUpSeconds: number | undefined;
}

/** Throws an error that names the wrong argument. */
export function parseOptions(args: readonly string[]): Options {
  const { values } = parseArgs({
    args: [...args],
    options: {
      clients: { type: 'string' },
      loads: { type: 'string' },
      rounds: { type: 'string', default: '5' },
      messages: { type: 'string', default: '100000' },
      compare: { type: 'string' },
      worker: { type: 'string' },
      seconds: { type: 'string' },
      'warm-up': { type: 'string' },
    },
  });
  const messages = count('--messages', values.messages);
  if (messages % LONG_GROUP_MESSAGES !== 0) {
    throw new Error(`--messages must be a multiple of ${LONG_GROUP_MESSAGES}, not ${messages}.`);
  }
  const loads = chosen('--loads', LOADS, values.loads);
  const clients = chosen('--clients', CLIENTS, values.clients);
  const ours = clients.filter((client) => client in RIVALS);
  const { compare, worker, seconds, 'warm-up': warmUp } = values;
  return {
    clients: loads.every(hasOneKey) ? ours : clients,
    loads,
    otherClone: compare === undefined ? undefined : resolve(process.env['INIT_CWD'] ?? '.', compare),
    worker: worker === undefined ? undefined : chosen('--worker', ours, worker)[0],
    rounds: count('--rounds', values.rounds),
    messages,
    turnSecondsMax: seconds === undefined ? undefined : count('--seconds', seconds),
    warmUpSeconds: warmUp === undefined ? undefined : count('--warm-up', warmUp),
  };
}

export function count(option: string, text: string): number {
  if (!/^[1-9]\d*$/.test(text)) throw new Error(`${option} must be a whole number from 1, not "${text}".`);
  return Number(text);
}

export function chosen<Name extends string>(
  option: string,
  all: readonly Name[],
  list: string | undefined,
): Name[] {
  const words: readonly string[] = list?.split(',') ?? all;
  const unknown = words.find((word) => !all.some((name) => name === word));
  if (unknown !== undefined) throw new Error(`${option}: there is no "${unknown}".`);
  return all.filter((name) => words.includes(name));
}
