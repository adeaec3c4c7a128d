import { parseArgs } from 'node:util';
import { PEERS, type Peer, ROWS, type Row } from './rows.ts';

export const USAGE = `Usage: npm run bench -- peers [OPTIONS]
  --rounds N       how many rounds to measure (5)
  --rows A,B       only these rows; a part of a name, such as 16 or bulk, selects all rows with it:
                   ${ROWS.map(({ name }) => name).join(' ')}
  --compare CLONE  also measure this built clone of Seriatim
  --without A,B    leave out these peers: nats, kafka
  --warm-up X      multiply the time of the warm-up by X (1)`;

export interface Options {
  readonly rounds: number;
  readonly rows: readonly Row[];
  /** Only peers that take part in one of the rows. */
  readonly peers: readonly Peer[];
  readonly compare: string | undefined;
  readonly warmUpFactor: number;
}

/** Throws an error that names the wrong argument. */
export function parseOptions(args: readonly string[]): Options {
  const { values } = parseArgs({
    args: [...args],
    options: {
      rounds: { type: 'string', default: '5' },
      rows: { type: 'string' },
      compare: { type: 'string' },
      without: { type: 'string', multiple: true, default: [] },
      'warm-up': { type: 'string', default: '1' },
    },
  });
  if (!/^[1-9]\d*$/.test(values.rounds)) {
    throw new Error(`--rounds must be a whole number from 1, not "${values.rounds}".`);
  }
  if (!/^\d*\.?\d+$/.test(values['warm-up'])) {
    throw new Error(`--warm-up must be a number from 0, not "${values['warm-up']}".`);
  }
  const named = values.rows?.split(',').flatMap(rowsNamed) ?? ROWS;
  const rows = ROWS.filter((row) => named.includes(row));
  const without = values.without.flatMap((list) => list.split(',')).map(peerNamed);
  return {
    rounds: Number(values.rounds),
    rows,
    peers: PEERS.filter((peer) => !without.includes(peer) && rows.some((row) => row.peer === peer)),
    compare: values.compare,
    warmUpFactor: Number(values['warm-up']),
  };
}

function rowsNamed(word: string): Row[] {
  const rows = ROWS.filter(({ name }) => name === word || name.split('-').includes(word));
  if (rows.length === 0) throw new Error(`--rows: there is no row "${word}".`);
  return rows;
}

function peerNamed(word: string): Peer {
  const peer = PEERS.find((name) => name.toLowerCase() === word.toLowerCase());
  if (peer === undefined) throw new Error(`--without: there is no peer "${word}".`);
  return peer;
}
