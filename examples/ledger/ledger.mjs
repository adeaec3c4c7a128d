/** The topics, the schemas and the handler of a ledger. Each account is a group. */
import { Cluster } from 'seriatim';
import { z } from 'zod';

const [id, cents] = [z.string().min(1).max(40), z.number().int().nonnegative()];
const Payment = z.object({ id, to: id, cents });
export const Entry = z.discriminatedUnion('type', [
  z.object({ type: z.literal('credit'), cents }),
  Payment.extend({ type: z.literal('pay') }),
  z.object({ type: z.enum(['confirm', 'expire']), id }),
]);
export const Account = z.object({ cents, open: z.array(Payment) });
const DEADLINE = '15m';
const endpoints = (process.env['SERIATIM_ENDPOINTS'] ?? '127.0.0.1:7101').split(',');

export async function openLedger(cluster = new Cluster({ endpoints })) {
  const accounts = cluster.topic('accounts', { schema: Entry });
  const receipts = cluster.topic('receipts', { schema: z.object({ id, result: z.string() }) });
  await accounts.ensure({ retention: '30d' });
  await receipts.create();
  const emitsTo = ['accounts', 'receipts'];
  await accounts.ensureSubscription('ledger', { steps: true, emitsTo });

  /**
   * @param {{ group: string, value: z.infer<typeof Entry> }} message
   * @param {import('seriatim').TypedStep<z.infer<typeof Entry>, z.infer<typeof Account>>} step
   */
  function book({ group, value }, step) {
    const account = step.state ?? { cents: 0, open: [] };
    if (value.type === 'credit') return step.set({ ...account, cents: account.cents + value.cents });
    const { type, id } = value;
    /** @param {string} result */
    const receipt = (result) => step.emit(receipts, { group, value: { id, result } });
    if (type === 'pay') {
      // A group can have 256 pending timers.
      if (account.cents < value.cents || account.open.length === 200) return receipt('declined');
      account.cents -= value.cents;
      account.open.push({ id, to: value.to, cents: value.cents });
      step.setTimer(id, { after: DEADLINE, value: { type: 'expire', id } });
    } else {
      const payment = account.open.find((one) => one.id === id);
      if (!payment) return; // it is declined, expired or paid already
      account.open = account.open.filter((one) => one !== payment);
      if (type === 'confirm') {
        step.cancelTimer(id);
        step.emit(accounts, { group: payment.to, value: { type: 'credit', cents: payment.cents } });
      } else account.cents += payment.cents;
      receipt(type === 'confirm' ? 'paid' : 'expired');
    }
    step.set(account); // step.state is a copy, so only this call changes the state
  }
  const work = () => accounts.consumer({ subscription: 'ledger', state: Account }).run(book);
  return { cluster, accounts, receipts, work };
}
