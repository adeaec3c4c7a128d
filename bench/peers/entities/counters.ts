import { Cluster } from '@seriatim/client';
import { z } from 'zod';

const Amount = z.object({ amount: z.int() });
export const Counter = z.object({ total: z.int() });
export const Total = z.int();

/** The same counter twice. Both check the input, the state and the reply with the same schemas. */
export function countersAt(addresses: string) {
  const cluster = new Cluster({ endpoints: addresses.split(',') });
  return {
    entity: cluster.entity('entities', {
      state: Counter.default({ total: 0 }),
      methods: { add: { input: Amount, output: Total } },
    }),
    typed: cluster.topic('typed', { schema: Amount }),
  };
}
