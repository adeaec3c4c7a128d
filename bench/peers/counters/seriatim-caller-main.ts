/** Creates the keys, and calls them: `seriatim-caller-main ENDPOINTS CLONE KEYS HTTP_PORT…`. */
import { bulkSend } from '../../support/bulk-send.ts';
import { serveMethods } from '../clients/remote-methods.ts';
import { libraryOf } from '../clients/seriatim-topics.ts';
import { CounterLoads } from './counter-loads.ts';
import { httpAdd } from './http-add.ts';

const [addresses = '', clone = '', keys, ...httpPorts] = process.argv.slice(2);
const producer = new (await libraryOf(clone)).Cluster({ endpoints: addresses.split(',') }).producer();
await bulkSend(producer, {
  topic: 'calls',
  from: 0,
  to: Number(keys),
  messageOf: (number) => ({ group: `g${number}`, value: '0' }),
});
await serveMethods(
  new CounterLoads({
    SDK: async (group, id) => Number(await producer.call('calls', 'counter', { group, value: '1' }, { id })),
    HTTP: httpAdd(
      httpPorts.map(Number),
      (group) => `/v1/topics/calls/subscriptions/counter/call?group=${group}`,
    ),
  }),
);
