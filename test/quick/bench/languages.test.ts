/** The parts of `npm run bench -- clients` that start no process. */
import { describe, expect, it } from 'vitest';
import { type Client, parseOptions } from '../../../bench/peers/languages/options.ts';
import { type Figures, report } from '../../../bench/peers/languages/report.ts';

const rounds = (...rates: number[]): Figures[] =>
  rates.map((rate) => ({
    messagesPerSecond: rate,
    clientMicros: 4,
    nodeMicros: [1, 5, 2],
    endedEarly: rate < 600,
  }));

describe('the report', () => {
  it('gives the ratio of the medians for each rival that ran, and counts short turns', () => {
    const results = new Map<Client, Figures[]>([
      ['java', rounds(1000, 2000, 9000)],
      ['jnats', rounds(500, 4000, 3000)],
    ]);
    expect(report('produce', results).split('\n').slice(2)).toEqual([
      '| java | 2,000 | 1,000 to 9,000 | 0.67 of jnats | 4 | 8 | 5 |',
      '| jnats (1 of 3 turns ended early) | 3,000 | 500 to 4,000 |  | 4 | 8 | 5 |',
    ]);
  });

  it('compares a client with itself in each baseline that has it', () => {
    const of = (client: Client, rate: number) => new Map([[client, rounds(rate)]]);
    const baselines = { earlier: of('go', 1000), without: of('java', 1000), none: undefined };
    expect(report('one-key-ids', of('go', 2500), baselines)).toContain('| 2.50 of earlier |');
  });
});

describe('the options', () => {
  it('leave NATS out if all loads have one key', () => {
    expect(parseOptions(['--clients=nats.go,go', '--loads=one-key-ids']).clients).toEqual(['go']);
  });

  it('select clients and loads in the order of their turns', () => {
    expect(parseOptions(['--clients=nats.go,go', '--loads=consume-1'])).toMatchObject({
      clients: ['go', 'nats.go'],
      loads: ['consume-1'],
    });
  });

  it.each([
    ['--clients=go,rust', '--clients: there is no "rust".'],
    ['--loads=', '--loads: there is no "".'],
    ['--rounds=0', '--rounds must be a whole number from 1, not "0".'],
    ['--messages=300', '--messages must be a multiple of 200, not 300.'],
  ])('refuse %s', (argument, message) => {
    expect(() => parseOptions([argument])).toThrow(message);
  });
});
