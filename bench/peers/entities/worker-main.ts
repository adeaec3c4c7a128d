/** Serves both counters with the default settings: `worker-main ENDPOINTS`. */
import { serveMethods } from '../clients/remote-methods.ts';
import { Counter, countersAt, Total } from './counters.ts';

const { entity, typed } = countersAt(process.argv[2] ?? '');
await entity.serve({
  add(self, { amount }) {
    self.state.total += amount;
    return self.state.total;
  },
});
await typed.create();
await typed.createSubscription('counter', { steps: true });
void typed.consumer({ subscription: 'counter', state: Counter, reply: Total }).run(({ value }, step) => {
  const total = (step.state?.total ?? 0) + value.amount;
  step.set({ total });
  step.reply(total);
});
await serveMethods({});
