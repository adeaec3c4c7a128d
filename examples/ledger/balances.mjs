/** Lists the balances of the accounts whose names begin with "a". */
import { Account, openLedger } from './ledger.mjs';

const { cluster, accounts } = await openLedger();
for await (const { group, state } of accounts.states('ledger', { prefix: 'a' }))
  console.log(group, Account.parse(state).cents);
cluster.close();
