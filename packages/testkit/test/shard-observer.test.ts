import { expect, test } from 'vitest';
import { ShardObserver } from '../src/simulation/shard-observer.ts';

const entry = (index: number, term: number) => ({ index, term, type: 'noop', data: new Uint8Array() });

/** Entry 1 of term 2 is committed. Replica 2 had two entries, and starts with an image alone. */
function restart({ logTerm, imageTerm }: { logTerm: number; imageTerm: number }): void {
  const observer = new ShardObserver(1 as never, { voters: [1], outgoing: [] } as never, () => {});
  const logs = [[entry(1, 2)], [entry(1, logTerm), entry(2, logTerm)]];
  for (const [at, entries] of logs.entries()) {
    const write = { replica: at + 1, hardState: null, reset: null, entries } as never;
    observer.wrote(write);
    observer.becameDurable(write);
  }
  observer.applied(1 as never, entry(1, 2) as never, 0, 0);
  observer.opened(2 as never, { image: { index: 1, term: imageTerm }, entries: [] } as never, false);
}

test('a restart may drop durable entries only if a committed image contradicts the log', () => {
  expect(() => restart({ logTerm: 1, imageTerm: 2 })).not.toThrow();
  expect(() => restart({ logTerm: 2, imageTerm: 2 })).toThrow('had entry 2 of term 2');
  expect(() => restart({ logTerm: 2, imageTerm: 3 })).toThrow('has image 1 of term 3');
});
