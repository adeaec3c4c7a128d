import { describe, expect, it } from 'vitest';
import { sendThroughFaults, syncsOfNewGroup } from '../../first-messages/scenarios.ts';

describe('the first message of a group', () => {
  it('shares its sync with its route', async () => {
    expect(await syncsOfNewGroup()).toBe(1);
  });

  it('waits for its route if its partition has other voters than the meta shard', async () => {
    expect(await syncsOfNewGroup({ isUnreplicated: true })).toBe(2);
  });

  it('is stored once and in one place when routes get lost', async () => {
    expect(await sendThroughFaults(1)).toBeGreaterThanOrEqual(2);
  });
});
