import type { Shard } from '@seriatim/multiraft';
import type { AppendRequest } from '@seriatim/raft';
import { expect, it } from 'vitest';
import { ManualClock } from '../../../../testkit/test/support/manual-clock.ts';
import { RecordGate } from '../../../src/node/disk/record-gate.ts';
import { COMMAND_CARRY_STATES, COMMAND_STEPS } from '../../../src/partition/state/steps/step-command.ts';

it.each([COMMAND_STEPS, COMMAND_CARRY_STATES])('keeps the command %i off a full disk', (kind) => {
  const shard = { id: 7, status: () => ({ last: 1 }) } as unknown as Shard;
  const entries = [{ index: 2, type: 'command', data: Uint8Array.of(1, kind) }];
  const request = { commit: 1, previousIndex: 1, entries } as unknown as AppendRequest;
  const takes = (isFull: boolean) =>
    new RecordGate(new ManualClock(), () => isFull).takesAppend(shard, request);
  expect([takes(false), takes(true)]).toEqual([true, false]);
});
