/** The examples at the end of each command's help. `npm test -- manual` runs them. */

/** What the example does, and its command line. */
export type Example = readonly [purpose: string, line: string];

/** One or two examples for each command, by the words of the command. */
export const EXAMPLES: Readonly<Record<string, readonly Example[]>> = {
  dev: [
    ['Start a node with temporary data', 'seriatim dev'],
    ['Keep the data for the next start', 'seriatim dev --data dev-data'],
  ],

  produce: [
    ['Send one message', 'seriatim produce orders --group order-17 --value placed'],
    [
      'Send each row of a file; its column "order" names the group',
      'seriatim produce orders --file orders.csv --group-field order',
    ],
  ],
  call: [
    [
      'Pay into an account; a repeat with the same id pays only once',
      'seriatim call accounts ledger --group ann --value 500 --id pay-17',
    ],
  ],
  read: [
    ['Print all stored messages, and stop', 'seriatim read orders --until-end'],
    ['Print the newest message of one group', 'seriatim read orders --group order-17 --last 1 --until-end'],
  ],
  consume: [
    ['Take one message', 'seriatim consume orders billing --max 1'],
    ['Take messages until none has come for a second', 'seriatim consume orders billing --until-idle 1s'],
  ],
  'timer list': [['List the timers of one group', 'seriatim timer list orders --group order-17']],
  'timer read': [['See what the timers of a group will send', 'seriatim timer read orders order-17']],
  'timer cancel': [['Cancel the timer "payment"', 'seriatim timer cancel orders order-17 payment']],

  'topic create': [
    ['Create a topic that keeps its messages forever', 'seriatim topic create orders'],
    ['Keep messages for a week', 'seriatim topic create mail --partitions 2 --retention 7d'],
  ],
  'topic alter': [['Keep messages for 30 days', 'seriatim topic alter mail --retention 30d']],
  'topic list': [['List the topics', 'seriatim topic list']],
  'topic describe': [['Check that all replicas are in sync', 'seriatim topic describe orders']],
  'topic delete': [['Delete a topic without being asked', 'seriatim topic delete orders --yes']],
  'topic discard-emits': [
    ['Drop what the deleted topic "orders" has not sent', 'seriatim topic discard-emits orders'],
  ],
  'topic discard-damaged': [
    ['doctor has named entry 41 of partition 0', 'seriatim topic discard-damaged orders 0 41'],
  ],
  topics: [['List the topics for a script', 'seriatim topics --json']],

  'subscription create': [
    ['Deliver all messages, from the oldest one on', 'seriatim subscription create orders billing'],
    [
      'Let handlers keep a state, and emit to the topic "mail"',
      'seriatim subscription create orders checkout --steps --emits-to mail',
    ],
  ],
  'subscription alter': [
    ['Try each message 10 times', 'seriatim subscription alter orders billing --max-deliveries 10'],
  ],
  'subscription list': [['List the subscriptions of one topic', 'seriatim subscription list orders']],
  'subscription describe': [
    ['Show the settings and the lag', 'seriatim subscription describe orders billing'],
  ],
  'subscription delete': [['Delete a subscription', 'seriatim subscription delete orders billing']],
  'subscription actions': [
    ['See what was done to one group', 'seriatim subscription actions orders billing --group order-17'],
  ],
  'subscription lag': [
    ['Include the 3 groups that lag most', 'seriatim subscription lag orders billing --top 3'],
  ],
  'subscription consumers': [['See who is connected', 'seriatim subscription consumers orders billing']],
  'subscription reset': [
    [
      'See what a replay of the last 2 hours would deliver',
      'seriatim subscription reset orders billing --from 2h --dry-run',
    ],
    ['Skip the backlog', 'seriatim subscription reset orders billing --from latest'],
  ],
  'subscription pause': [
    ['Pause all groups', "seriatim subscription pause orders billing --why 'database upgrade'"],
    ['Pause one group', 'seriatim subscription pause orders billing --group order-17'],
  ],
  'subscription resume': [
    ['Resume the subscription', 'seriatim subscription resume orders billing'],
    ['Resume one group', 'seriatim subscription resume orders billing --group order-17'],
  ],

  'route get': [['Find the partition of a group', 'seriatim route get orders order-17']],
  'route list': [['Search for groups by name', 'seriatim route list orders --prefix order-1']],
  'route move': [
    ['Move one group', 'seriatim route move orders order-17 --to 3'],
    ['Move 10 groups from partition 3 to 4', 'seriatim route move orders --from 3 --count 10 --to 4'],
  ],
  'route pin': [['Keep a group in partition 5', 'seriatim route pin orders order-17 --to 5']],
  'route unpin': [['Let the group move again', 'seriatim route unpin orders order-17']],
  'route stats': [['Find the 3 busiest groups', 'seriatim route stats orders --top 3']],
  'route rebalance': [
    ['See which groups would move', 'seriatim route rebalance orders --dry-run'],
    ['Move them', 'seriatim route rebalance orders'],
  ],

  status: [['Wait up to a minute for a healthy cluster', 'seriatim status --wait --timeout 1m']],
  doctor: [['Check the cluster', 'seriatim doctor']],

  'group explain': [['Find out why a group waits', 'seriatim group explain orders billing order-17']],
  'group list': [['List the 5 longest backlogs', 'seriatim group list orders billing --top 5']],
  'group waiting': [['List the paused groups', 'seriatim group waiting orders billing --kind paused']],
  'group parked': [['List the parked groups', 'seriatim group parked orders billing']],
  'group causes': [['See which errors have parked groups', 'seriatim group causes orders billing']],
  'group resolve': [
    ['Retry one group', "seriatim group resolve orders billing order-17 --retry --why 'bug fixed'"],
    [
      'Start a repair that retries the groups of all causes',
      'seriatim group resolve orders billing --cause all --retry --detach',
    ],
  ],
  'group rewind': [
    ['Deliver a group again from its first message', 'seriatim group rewind orders billing order-17 1'],
  ],
  'group cancel': [
    ['Cancel the first message of a group', 'seriatim group cancel orders billing order-17 --up-to 1'],
  ],
  'group state': [['Print the state of one account', 'seriatim group state accounts ledger ann']],
  'group states': [['Print the states of all accounts', 'seriatim group states accounts ledger']],
  'group set-state': [
    ['Replace a state', 'seriatim group set-state accounts ledger ann --file state.json'],
    ['Remove a state', 'seriatim group set-state accounts ledger ann --clear'],
  ],
  'group discard-sends': [
    ['Let a blocked group continue', 'seriatim group discard-sends orders checkout order-17'],
  ],
  'group delete': [['Delete one account', "seriatim group delete accounts ann --why 'account closed'"]],

  'repair list': [['Find the id of a repair', 'seriatim repair list']],
  'repair pause': [['Pause repair 1', "seriatim repair pause 1 --why 'the database is slow'"]],
  'repair continue': [['Continue repair 1', 'seriatim repair continue 1']],
  'repair cancel': [['Cancel repair 1', 'seriatim repair cancel 1']],

  'node list': [['Wait until no replica moves, and list the nodes', 'seriatim node list --wait']],
  'node add': [['Add node 5', 'seriatim node add 5 --peer 10.0.0.5:7201']],
  'node drain': [
    ['Empty node 5 before a long maintenance', 'seriatim node drain 5 --wait'],
    ['Let it take replicas again', 'seriatim node drain 5 --cancel'],
  ],
  'node remove': [['Remove node 5', 'seriatim node remove 5 --wait']],
  'node replace': [['Replace node 1 with node 4', 'seriatim node replace 1 4 --peer 10.0.0.4:7201 --wait']],
  'cluster status': [['Get the nodes and leaders for a script', 'seriatim cluster status --json']],
  'cluster upgrade': [
    ['See which nodes are upgraded', 'seriatim cluster upgrade'],
    ['Finish when all nodes are upgraded', 'seriatim cluster upgrade --finish'],
  ],
  'cluster recover': [
    ['See what might be lost without nodes 2 and 3', 'seriatim cluster recover --lost 2,3'],
    ['Accept that loss, and recover', 'seriatim cluster recover --lost 2,3 --accept-data-loss'],
  ],
  'operation list': [['See how far the cluster is with a change', 'seriatim operation list']],

  'backup create': [['Make or update a backup', 'seriatim backup create backups/shop']],
  'outbox forget': [['End the finding of a retired outbox', 'seriatim outbox forget b18f5d1e9d80b7c8']],
  'backup expect': [['End the alert for a location', 'seriatim backup expect backups/shop never']],
  'backup list': [['List the backups', 'seriatim backup list backups/shop']],
  'backup verify': [['Check a backup', 'seriatim backup verify backups/shop']],
  'backup restore': [
    ['Restore the data of node 1', 'seriatim backup restore backups/shop --config node-1.json'],
  ],
  'backup import': [
    ['Bring a topic back under another name', 'seriatim backup import backups/shop orders --as old-orders'],
  ],

  'token create': [
    [
      'Let an application consume one topic and send to another',
      'seriatim token create --name billing --allow consume:orders --allow produce:invoices',
    ],
  ],
  'token list': [['See who has which rights', 'seriatim token list']],
  'token revoke': [['Revoke the token of "billing"', 'seriatim token revoke billing']],
  'certificates create': [
    [
      'Create the certificates of three nodes',
      'seriatim certificates create --node 1=10.0.0.1 --node 2=10.0.0.2 --node 3=10.0.0.3',
    ],
    ['Create a client certificate', 'seriatim certificates create --client shop --days 90'],
  ],
  'certificates allow': [
    ['Let the client "shop" send orders', 'seriatim certificates allow --name shop --allow produce:orders'],
  ],
  'certificates list': [['See who has which rights', 'seriatim certificates list']],
  'certificates revoke': [['Take all rights from the client "shop"', 'seriatim certificates revoke shop']],
  whoami: [['Check the token in SERIATIM_TOKEN', 'seriatim whoami']],
  audit: [['See what "billing" was not allowed to do', 'seriatim audit --refused --who billing']],

  sqs: [['Serve SQS clients on this machine', 'seriatim sqs']],
  bench: [
    ['Try a short run on a cluster of one node', 'seriatim bench --messages 10000 --groups 100 --replicas 1'],
  ],
  completion: [
    ['Turn completion on in bash, for example in ~/.bashrc', 'eval "$(seriatim completion bash)"'],
  ],
};
