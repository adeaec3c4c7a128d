import { parseArgs } from 'node:util';
import { rowsNamed, SHARED_OPTIONS, type SharedOptions, sharedOptions, sharedUsage } from './command.ts';
import { CALL_PEERS, CALL_ROWS, type CallPeer, type CallRow } from './counters/rows.ts';
import { JSON_USAGE, jsonOption } from './json-option.ts';
import type { OwnRow } from './own/own-row.ts';
import { OWN_ROWS } from './own/rows.ts';
import { PEERS, type Peer, ROWS, type Row } from './rows.ts';

const ALL_ROWS = [...ROWS, ...CALL_ROWS, ...OWN_ROWS];

export const USAGE = `Usage: npm run bench -- peers [OPTIONS]${sharedUsage(ALL_ROWS)}${JSON_USAGE}
  --without A,B    leave out these peers: nats, kafka, restate, postgresql`;

export interface Options extends SharedOptions {
  readonly rows: readonly Row[];
  readonly callRows: readonly CallRow[];
  readonly ownRows: readonly OwnRow[];
  /** True if `--rows` has chosen them. */
  readonly areRowsNamed: boolean;
  /** Only peers that take part in one of the rows. */
  readonly peers: readonly Peer[];
  readonly callPeers: readonly CallPeer[];
  readonly json: string | undefined;
}

/** Throws an error that names the wrong argument. */
export function parseOptions(args: readonly string[]): Options {
  const { values } = parseArgs({
    args: [...args],
    options: {
      ...SHARED_OPTIONS,
      json: { type: 'string' },
      without: { type: 'string', multiple: true, default: [] },
    },
  });
  const named = rowsNamed(ALL_ROWS, values.rows);
  const rows = ROWS.filter((row) => named.includes(row));
  const callRows = CALL_ROWS.filter((row) => named.includes(row));
  const called = callRows.flatMap(({ rivals }) => rivals.map(({ system }) => system));
  const without = values.without.flatMap((list) => list.split(',')).map(peerNamed);
  return {
    ...sharedOptions(values),
    rows,
    callRows,
    ownRows: OWN_ROWS.filter((row) => named.includes(row)),
    areRowsNamed: values.rows !== undefined,
    peers: PEERS.filter((peer) => !without.includes(peer) && rows.some((row) => row.peer === peer)),
    callPeers: CALL_PEERS.filter((peer) => !without.includes(peer) && called.includes(peer)),
    json: jsonOption(values.json),
  };
}

function peerNamed(word: string): Peer | CallPeer {
  const peer = [...PEERS, ...CALL_PEERS].find((name) => name.toLowerCase() === word.toLowerCase());
  if (peer === undefined) throw new Error(`--without: there is no peer "${word}".`);
  return peer;
}
