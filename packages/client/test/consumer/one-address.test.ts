import { RefusalError } from '@seriatim/protocol';
import { afterEach, describe, expect, it, vi } from 'vitest';
import type { Consumer } from '../../src/consumer/consumer.ts';
import { UnreachableError } from '../../src/contracts/error.ts';
import type { ConsumeCall, ConsumeListener } from '../../src/contracts/ports.ts';
import { ADDRESSES, losses, setUp } from './consumer-setup.ts';

const DOOR = 'door:1';
const SILENT: ConsumeCall = { send: () => {}, cancel: () => {} };

/** The endpoints lead to node 1. An address in `transport.down` drops packets. */
function behind(endpoints = [DOOR]) {
  const scene = setUp(3, endpoints);
  const { clock, broker, transport, subscriptions } = scene;
  const dialled: string[] = [];
  /** Addresses at which a stream ends with that error, or gets no answer at all. */
  const faults = new Map<string, RefusalError | 'silent'>();
  const failing = (listener: ConsumeListener, error: RefusalError, milliseconds: number): ConsumeCall => ({
    send: () => {},
    cancel: clock.schedule(milliseconds, () => listener.ended(error)),
  });
  transport.consume = (address, listener) => {
    dialled.push(address);
    const fault = faults.get(address);
    if (fault !== undefined) return fault === 'silent' ? SILENT : failing(listener, fault, 1);
    if (transport.down.has(address))
      return failing(listener, new UnreachableError('PEER_UNREACHABLE', 'cannot connect'), 1_000);
    return subscriptions.consume(endpoints.includes(address) ? 'n:1' : address, listener);
  };
  const hide = (): void => {
    for (const address of ADDRESSES) transport.down.add(address);
  };
  const advertiseDoor = (): void => {
    const describe = broker.describe.bind(broker);
    broker.describe = () => ({
      ...describe(),
      nodes: describe().nodes.map((node) => ({ ...node, address: DOOR })),
    });
  };
  /** Puts a proxy before all streams. The result silences the streams that it has then. */
  const holdStreams = () => {
    const { consume } = transport;
    const held: { isMute: boolean }[] = [];
    transport.consume = (address, listener) => {
      const proxy = { isMute: false };
      held.push(proxy);
      return consume(address, {
        response: (bytes) => void (proxy.isMute || listener.response(bytes)),
        ended: (error) => void (proxy.isMute || listener.ended(error)),
      });
    };
    return () => {
      for (const proxy of held) proxy.isMute = true;
    };
  };
  const start = () => {
    const member = scene.consumer();
    const handled: string[] = [];
    const said = reports(member);
    void member.run(({ value }) => void handled.push(`${value}`));
    return { member, handled, said };
  };
  return { ...scene, dialled, faults, hide, advertiseDoor, holdStreams, start };
}

function reports({ events }: Consumer): readonly string[] {
  const said: string[] = [];
  events.on('connected', () => said.push('connected'));
  events.on('partial', ({ missingPartitions, error }) =>
    said.push(`partial ${missingPartitions} ${error.code}`),
  );
  events.on('complete', () => said.push('complete'));
  events.on('disconnected', () => said.push('disconnected'));
  return said;
}

afterEach(() => void vi.restoreAllMocks());

describe('a consumer with one address', () => {
  it('dials the advertised addresses where they work, and names each node', async () => {
    const { clock, subscriptions, dialled, start } = behind();
    start();
    await clock.pass(500);
    expect(dialled).toEqual(ADDRESSES);
    expect(subscriptions.opens.map(({ open }) => open.node)).toEqual([1, 2, 3]);
  });

  it('falls back to its endpoint, and reports no trouble, if they drop packets', async () => {
    const { clock, publish, hide, start } = behind();
    hide();
    publish(30, 6);
    const { member, handled, said } = start();
    const errors = vi.fn();
    member.events.on('streamError', errors);
    await clock.pass(1_300);
    expect(handled).toHaveLength(30);
    expect(said).toEqual(['connected']);
    expect(errors).not.toHaveBeenCalled();
  });

  it('does not wait for them again, and dials them for later streams when they work', async () => {
    const { clock, transport, subscriptions, dialled, hide, start } = behind();
    hide();
    start();
    await clock.pass(5_000);
    dialled.length = 0;
    subscriptions.breakNode('n:2');
    await clock.pass(500);
    transport.down.clear();
    subscriptions.breakNode('n:2');
    await clock.pass(500);
    expect(dialled).toEqual([DOOR, 'n:2']);
  });

  it.each([
    ['leads to another cluster', new UnreachableError('WRONG_CLUSTER', 'a stranger')],
    ["leads to a node that can't reach the leader", new RefusalError('PEER_UNREACHABLE', 'cut off')],
    ['leads to a frozen node behind a proxy that answers pings', 'silent'],
  ] as const)('takes another way if an address %s', async (_, fault) => {
    const { clock, publish, faults, hide, start } = behind([DOOR, 'door:2']);
    hide();
    faults.set(DOOR, fault);
    publish(30, 6);
    const { member, handled } = start();
    await clock.pass(8_000);
    expect(handled).toHaveLength(30);
    expect(member.status).toEqual({ state: 'connected', missingPartitions: [] });
  });

  it('keeps quiet streams, but replaces those that a proxy holds open to a failed node', async () => {
    const { clock, publish, dialled, hide, holdStreams, start } = behind();
    const muteStreams = holdStreams();
    hide();
    const { handled } = start();
    await clock.pass(5_000);
    dialled.length = 0;
    await clock.pass(60_000);
    expect(dialled).toEqual([]);
    muteStreams();
    await clock.pass(41_000);
    publish(30, 6);
    await clock.pass(500);
    expect(handled).toHaveLength(30);
  });

  it('follows a leader, and keeps its leases, if all nodes advertise the same address', async () => {
    const { clock, subscriptions, consumer, publish, advertiseDoor } = behind();
    advertiseDoor();
    publish(6, 3);
    const member = consumer();
    const lost = losses(member);
    const attempts: number[] = [];
    void member.run(({ attempt }) => clock.sleep(1_000).then(() => attempts.push(attempt)));
    await clock.pass(500);
    subscriptions.changeLeader(1, 2);
    await clock.pass(2_000);
    expect([0, 1, 2].map((at) => subscriptions.settled(at, `g${at}`))).toEqual([2, 2, 2]);
    expect(attempts).toEqual([1, 1, 1, 1, 1, 1]);
    expect(lost).toEqual([]);
  });
});

describe('a consumer that misses a partition', () => {
  it('shows it in its status at once, and reports it only if it lasts', async () => {
    const { clock, subscriptions, start } = behind();
    const { member, said } = start();
    expect(member.status.state).toBe('disconnected');
    for (const milliseconds of [2_000, 2_000, 5_000]) {
      await clock.pass(1_000);
      expect(said).toEqual(['connected']);
      subscriptions.down.add('n:2');
      subscriptions.breakNode('n:2');
      await clock.pass(milliseconds);
      expect(member.status).toEqual({ state: 'partial', missingPartitions: [1] });
      subscriptions.down.clear();
    }
    await clock.pass(1_000);
    expect(said).toEqual(['connected', 'partial 1 PEER_UNREACHABLE', 'complete']);
    await clock.until(member.close());
    expect(member.status).toEqual({ state: 'disconnected', missingPartitions: [0, 1, 2] });
  });

  it('reports that it is complete again, also after it was disconnected', async () => {
    const { clock, subscriptions, start } = behind();
    const { said } = start();
    for (const address of ['n:2', 'n:1', 'n:3']) {
      await clock.pass(5_000);
      subscriptions.down.add(address);
      subscriptions.breakNode(address);
    }
    await clock.pass(5_000);
    subscriptions.down.clear();
    await clock.pass(5_000);
    expect(said.slice(1)).toEqual(['partial 1 PEER_UNREACHABLE', 'disconnected', 'connected', 'complete']);
  });

  it('reports a partition again if it is still missing after a new connection', async () => {
    const { clock, subscriptions, start } = behind();
    const { said } = start();
    for (const address of ['n:2', 'n:1', 'n:3']) {
      await clock.pass(5_000);
      subscriptions.down.add(address);
      subscriptions.breakNode(address);
    }
    await clock.pass(5_000);
    for (const address of ['n:1', 'n:3']) subscriptions.down.delete(address);
    await clock.pass(8_000);
    expect(said.slice(2)).toEqual(['disconnected', 'connected', 'partial 1 PEER_UNREACHABLE']);
  });

  it('emits one process warning if nobody listens', async () => {
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
    const { clock, cluster, subscriptions } = behind();
    subscriptions.partition(2).leader = -1;
    void cluster.consumer({ topic: 't', subscription: 's', name: 'worker' }).run(() => {});
    await clock.pass(10_000);
    expect(warn.mock.calls).toEqual([
      [
        'worker: no messages from partition 2 of topic t for subscription s, trying again: no leader is known',
        { type: 'SeriatimWarning', code: 'SERIATIM_PARTIAL' },
      ],
    ]);
  });

  it('does not count the partitions of an earlier topic with the same name', async () => {
    const { clock, cluster, start } = behind();
    cluster.view.setPartitions('t', 8);
    const { said } = start();
    await clock.pass(5_000);
    expect(said).toEqual(['connected']);
  });
});

describe('a client with one address', () => {
  it.each([
    [2, []],
    [1, [DOOR]],
  ])('connects again only if the node behind it is cut off: %i of 3 are alive', async (alive, expected) => {
    const { clock, broker, transport, cluster } = behind();
    const all = broker.describe();
    broker.describe = () => ({
      ...all,
      nodes: all.nodes.map((node) => ({ ...node, alive: node.id <= alive })),
    });
    for (let round = 0; round < 8; round++) await clock.until(cluster.refresh());
    expect([...transport.reconnected]).toEqual(expected);
  });

  it('sends no call to an advertised address that does not connect', async () => {
    const { clock, transport, cluster, hide } = behind();
    hide();
    await clock.until(cluster.refresh());
    const asked = new Set<string>();
    transport.onCall = (address) => void asked.add(address);
    for (let call = 0; call < 5; call++) await clock.until(cluster.admin.topics.list());
    expect([...asked]).toEqual([DOOR]);
  });
});
