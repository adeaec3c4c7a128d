import { describe, expect, it } from 'vitest';
import { Cluster } from '../../src/cluster.ts';
import type { BrokerConnection } from '../../src/contracts/ports.ts';
import { FakeBroker } from '../support/fake-broker.ts';
import { FakeTransport } from '../support/fake-transport.ts';
import { TestClock } from '../support/test-clock.ts';

/** The only known node says that it is cut off. Each later answer takes a second. */
function setUp() {
  const clock = new TestClock(5);
  const broker = new FakeBroker(['n:1', 'n:2', 'n:3']);
  const transport = new FakeTransport(broker, clock);
  const description = broker.describe();
  const nodes = description.nodes.map((node, at) => ({ ...node, alive: at === 0 }));
  let calls = 0;
  const connect = (address: string): BrokerConnection => ({
    ...transport.connect(address),
    call: async () => {
      if (calls++ > 0) await clock.sleep(1_000);
      return { ...description, nodes } as never;
    },
  });
  return { clock, admin: new Cluster({ endpoints: ['n:1'], transport: { connect }, clock }).admin };
}

describe('a call that looks for the view of a majority', () => {
  it('gives the view that it has when its time is over', async () => {
    const { admin, clock } = setUp();
    const began = clock.now();
    const { nodes } = await clock.until(admin.cluster.get({ timeout: 200 }));
    expect(nodes.map(({ alive }) => alive)).toEqual([true, false, false]);
    expect(clock.now() - began).toBe(200);
  });

  it('is cancelled by its signal while it looks for other nodes', async () => {
    const { admin, clock } = setUp();
    const began = clock.now();
    const stop = new AbortController();
    clock.schedule(100, () => stop.abort());
    const asked = clock.until(admin.cluster.get({ signal: stop.signal }));
    await expect(asked).rejects.toMatchObject({ code: 'CANCELLED' });
    expect(clock.now() - began).toBe(100);
  });

  it('is cancelled by its signal while it asks other nodes', async () => {
    const { admin, clock } = setUp();
    const stop = new AbortController();
    clock.schedule(1_500, () => stop.abort());
    const asked = clock.until(admin.cluster.get({ signal: stop.signal }));
    await expect(asked).rejects.toMatchObject({ code: 'CANCELLED' });
  });
});
