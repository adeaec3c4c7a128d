import { ByteReader } from '@seriatim/bytes';
import { describe, expect, test } from 'vitest';
import {
  SessionRegister,
  type SessionRegisterOptions,
} from '../../../../../src/partition/leader/dispatch/session-register.ts';
import {
  decodePosition,
  decodeSessions,
  encodePosition,
} from '../../../../../src/partition/state/subscription-command.ts';
import { SubscriptionsState } from '../../../../../src/partition/state/subscription-state.ts';
import { finish } from '../../../../meta/fakes.ts';

const TERM = 5;

/** A replica that has applied these position commands. */
function fromLog(...steps: (readonly ['pin' | 'drop', subscription: number, generation: number])[]) {
  const state = new SubscriptionsState();
  state.noteTerm(TERM);
  for (const [type, subscription, generation] of steps) {
    const data = encodePosition({ type, time: 0, subscription, generation, operation: 0, floor: 0, done: 0 });
    state.applyPosition(decodePosition(data));
  }
  return state;
}

/** A replica whose image of version 3 has subscription 1, without progress. */
function fromImage(generation: number): SubscriptionsState {
  const image = Uint8Array.of(0, TERM, 1, 1, generation, ...new Uint8Array(9));
  return finish(SubscriptionsState.read(new ByteReader(image), 3));
}

/** Lets `leader` take the next term and attach a session. Returns the epoch of its tokens. */
async function lead(leader: SubscriptionsState, replicas: readonly SubscriptionsState[], term: number) {
  for (const replica of replicas) replica.noteTerm(term);
  const { tokenEpoch } = leader;
  const propose = (data: Uint8Array, settle: (fate: { type: 'applied' }) => void) => {
    for (const replica of replicas) replica.applySessions(decodeSessions(data));
    settle({ type: 'applied' });
    return { type: 'proposed' };
  };
  const options = {
    applied: leader.get(1),
    state: { subscriptions: leader },
    tokenEpoch,
    term: { propose, onEnd: () => {} },
  };
  const register = new SessionRegister(options as unknown as SessionRegisterOptions);
  if (!register.isKnown('session')) await register.came('session');
  expect(register.isKnown('session')).toBe(true);
  return tokenEpoch;
}

describe('the release with feature level 2 did not count resets', () => {
  test('its image gives the token epoch of a replica that applied its log', () => {
    expect(fromImage(3).tokenEpoch).toBe(fromLog(['pin', 1, 1], ['pin', 1, 2], ['pin', 1, 3]).tokenEpoch);
  });

  test('tokens rise with each leader, even if the subscription that was reset is deleted', async () => {
    const old = fromImage(1);
    const refilled = fromLog(['pin', 1, 1], ['pin', 2, 1], ['pin', 2, 2], ['pin', 2, 3], ['drop', 2, 3]);
    const epochs: number[] = [];
    for (const [at, leader] of [old, refilled, old, refilled].entries()) {
      epochs.push(await lead(leader, [old, refilled], TERM + 1 + at));
    }
    expect(epochs).toEqual([6, 9, 10, 11]);
  });
});
