/** The rows of `peers` that compare calls. */
import { type CallLoad, HOT_KEY, MANY_KEYS, type Way } from './counter-loads.ts';

export const CALL_PEERS = ['Restate', 'PostgreSQL'] as const;
export type CallPeer = (typeof CALL_PEERS)[number];

export interface CallRow {
  /** For `--rows`. */
  readonly name: string;
  readonly title: string;
  readonly load: CallLoad;
  /** How Seriatim is called. */
  readonly way: Way;
  /** Each gets a line of the table. */
  readonly rivals: readonly { readonly system: CallPeer; readonly way: Way }[];
}

const RESTATE = { system: 'Restate', way: 'HTTP' } as const;
const ALL: CallRow['rivals'] = [
  RESTATE,
  { system: 'PostgreSQL', way: 'transaction' },
  { system: 'PostgreSQL', way: 'procedure' },
];

export const CALL_ROWS: readonly CallRow[] = [
  {
    name: 'calls-lone',
    title: '1 caller',
    load: { ...MANY_KEYS, callers: 1, seconds: 1 },
    way: 'SDK',
    rivals: ALL,
  },
  { name: 'calls-hot', title: '64 callers on one key', load: HOT_KEY, way: 'SDK', rivals: ALL },
  { name: 'calls-many', title: '256 callers', load: MANY_KEYS, way: 'SDK', rivals: ALL },
  { name: 'calls-http', title: '256 callers over HTTP', load: MANY_KEYS, way: 'HTTP', rivals: [RESTATE] },
];
