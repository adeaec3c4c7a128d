/** Mistakes in setting stuck sends aside. */
import { edit, type OperationMutant } from '../operations/mutants.ts';

export const mutants: readonly OperationMutant[] = [
  {
    name: 'a copied send gets a new number',
    rule: 'stored once',
    actions: 'moveSource',
    seed: 1,
    // A send is numbered by its source and its position. Here the copy gets another source.
    edits: [
      ...edit(
        'broker/src/partition/state/steps/carry-command.ts',
        "send.source === sends[at - 1]?.source ? '' : send.source",
        'send.source.replace(/\\d+$/, (time) => Number(time) + 1)',
      ),
      ...edit(
        'broker/src/partition/leader/steps/loaded-outbox.ts',
        'send.index = index;',
        'send.index = index; send.source = copies.get(send.position).source;',
      ),
    ],
  },
  {
    name: 'a forwarded position has no exceptions',
    rule: '(?:unsent|no loss)',
    actions: 'moveTarget',
    seed: 1,
    edits: edit(
      'broker/src/partition/leader/steps/loaded-outbox.ts',
      'exceptions: [...exceptions]',
      'exceptions: []',
    ),
  },
  {
    name: 'a deleted topic counts as forwarded while it still sends',
    rule: 'no loss',
    actions: 'deleteSource',
    seed: 1,
    edits: edit(
      'broker/src/node/node-partitions.ts',
      'if (state.shardOwner(source) === undefined) return',
      'if (state.topicById(state.shardOwner(source)?.topic.id) === undefined) return',
    ),
  },
  {
    name: 'a forwarded position waits for a stuck send',
    rule: 'sleep',
    actions: 'moveSource',
    seed: 1,
    edits: edit('broker/src/partition/leader/steps/loaded-outbox.ts', 'list.some(isDelayed)', 'false'),
  },
  {
    name: 'retention waits for a stuck send',
    rule: 'retention',
    actions: 'moveSource',
    seed: 1,
    edits: edit('broker/src/partition/leader/steps/send-carrier.ts', 'index < end', 'false'),
  },
];
