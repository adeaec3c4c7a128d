/** Lists the balances of the accounts whose names begin with "a". */
import { openLedger } from './ledger.mjs';

const { cluster, accounts } = await openLedger();
for await (const { group, state } of accounts.states('ledger', { prefix: 'a' }))
  console.log(group, state.cents);
cluster.close();
