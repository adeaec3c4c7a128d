import { type BrokerTransport, Cluster } from '@seriatim/client';
import { META_SHARD, type NodeId } from '@seriatim/multiraft';
import { expect, test } from 'vitest';
import { addressOf } from '../../src/nodes/node-addresses.ts';
import { TOPIC, TopicCluster } from '../../src/nodes/topic-cluster.ts';
import { Random } from '../../src/simulation/random.ts';

const STALL_MILLISECONDS = 10_000;
const WAIT_MILLISECONDS_MAX = 2_500;

class StallingCluster extends TopicCluster {
  /** Sends to new groups through one node while its disk stalls. Returns the longest wait. */
  async sendDuringStall(leadsMeta: boolean): Promise<number> {
    const leader = this.leaderOf(META_SHARD)?.node;
    const victim = this.ids.find((node) => (node === leader) === leadsMeta) as NodeId;
    const ports = this.clientPorts(this.random.fork('client'));
    const transport: BrokerTransport = { connect: () => ports.transport.connect(addressOf(victim)) };
    const cluster = new Cluster({ ...ports, transport, quiet: true });
    const producer = cluster.producer();
    await producer.send(TOPIC, { group: 'before', value: 'x' });
    this.world.disk(victim).stall(STALL_MILLISECONDS);
    let longest = 0;
    for (const group of ['a', 'b', 'c']) {
      for (const sequence of [1, 2]) {
        const began = this.scheduler.now;
        expect(await producer.send(TOPIC, { group, value: 'x' })).toMatchObject({ sequence });
        longest = Math.max(longest, this.scheduler.now - began);
      }
    }
    // Producers list the topics before some retries.
    expect((await cluster.admin.topics.list({ timeout: '2s' })).map(({ name }) => name)).toContain(TOPIC);
    await producer.close();
    cluster.close();
    return longest;
  }
}

test.each([false, true])(
  'a client whose only node has a stalled disk gets new groups (it led meta: %s)',
  async (leadsMeta) => {
    const cluster = new StallingCluster(new Random('only address'), { flags: ['--spread-leaders'] });
    await cluster.form();
    const longest = cluster.sendDuringStall(leadsMeta);
    await cluster.finish(longest, 60_000);
    expect(await longest).toBeLessThan(WAIT_MILLISECONDS_MAX);
  },
);
