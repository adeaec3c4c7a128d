/**
 * The counter's step: `seriatim-worker-main ENDPOINTS CLONE STATE_BYTES`. It creates the topic, and
 * tells how many steps it has run. The amount 0 only creates a state.
 */
import { serveMethods } from '../clients/remote-methods.ts';
import { libraryOf } from '../clients/seriatim-topics.ts';

const [addresses = '', clone = '', stateBytes] = process.argv.slice(2);
const cluster = new (await libraryOf(clone)).Cluster({ endpoints: addresses.split(',') });
await cluster.admin.topics.create({ name: 'calls', partitions: 8 });
await cluster.admin.subscriptions.create({ topic: 'calls', name: 'counter', steps: true });

let steps = 0;
void cluster.consumer({ topic: 'calls', subscription: 'counter', steps: true }).run(
  ({ value }, step) => {
    const amount = Number(value);
    const total = String(Number(step.state ?? 0) + amount);
    step.set(total.padEnd(Number(stateBytes)));
    if (amount !== 0) step.reply(total);
    steps++;
  },
  { concurrency: 256 },
);
await serveMethods({ steps: () => steps });
