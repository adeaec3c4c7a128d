/** A test broker, and the wallet that the tests of entities share. */
import { type EntityHandlers, type EntityWorker, Refusal } from '@seriatim/client';
import { TestBroker } from '@seriatim/testing';
import { onTestFinished, vi } from 'vitest';
import { z } from 'zod';

const Amount = z.object({ cents: z.int().positive() });

export const WALLET = {
  state: z.object({ cents: z.int() }).default({ cents: 0 }),
  methods: {
    deposit: { input: Amount, output: z.int() },
    transfer: { input: Amount.extend({ to: z.string() }) },
    balance: { output: z.int() },
    credit: { input: Amount, internal: true },
  },
};

export const HANDLERS: EntityHandlers<typeof WALLET> = {
  deposit: (self, { cents }) => (self.state.cents += cents),
  balance: (self) => self.state.cents,
  credit(self, { cents }) {
    self.state.cents += cents;
  },
  transfer(self, { to, cents }) {
    self.state.cents -= cents;
    self.to(to).credit({ cents });
    if (self.state.cents < 0) throw new Refusal('not enough money', { code: 'NO_MONEY' });
  },
};

export async function startBank() {
  const broker = await TestBroker.start();
  const warnings = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => broker.close().then(() => warnings.mockRestore()));
  const { cluster } = broker;
  const wallets = cluster.entity('wallets', WALLET);
  const producer = cluster.producer();
  const failures: unknown[] = [];
  return {
    ...{ broker, cluster, wallets, warnings, failures, ann: wallets.of('ann') },
    async serve(handlers: Partial<typeof HANDLERS> = {}): Promise<EntityWorker> {
      const worker = await wallets.serve({ ...HANDLERS, ...handlers });
      worker.events.on('failed', ({ error }) => failures.push(error)).on('parked', () => {});
      return worker;
    },
    send: (value: string, group = 'ann') => producer.send('wallets', { group, value }),
    call: async (value: string | Uint8Array) =>
      producer.call('wallets', 'entity', { group: 'ann', value }).then(
        (reply) => ({ ...JSON.parse(`${reply}`), refusal: undefined }),
        (error) => (error.code === 'REFUSED' ? JSON.parse(`${error.details.reply}`) : Promise.reject(error)),
      ),
    stored: async (group = 'ann') =>
      (await cluster.admin.subscriptions.state('wallets', 'entity', group))?.toString(),
  };
}
