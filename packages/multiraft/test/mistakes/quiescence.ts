import type { Index, ReplicaId, Term } from '@seriatim/raft';
import { expect } from 'vitest';
import type { NodeHeartbeat, QuiescenceNotice } from '../../src/heartbeat-codec.ts';
import type { NodeId, PeerTransport, ShardId } from '../../src/ports.ts';
import type { ShardRunner } from '../../src/shard-runner.ts';
import { Cluster, NODES, SHARD } from '../cluster.ts';
import type { Library, Mistake } from './mistake.ts';

type Leader = ReturnType<Cluster['leader']>;

/** An idle cluster of six shards, and a leader whose node leads at least one other. */
async function quiescent({ MultiRaft }: Library): Promise<{ cluster: Cluster; leader: Leader }> {
  const cluster = await Cluster.started({ MultiRaft, shards: 6 });
  await cluster.run(2_000);
  const leader = cluster.leader();
  expect(cluster.shards.filter((shard) => cluster.leader(shard).id === leader.id).length).toBeGreaterThan(1);
  expect(leader.node.host.quiescent).toBe(6);
  return { cluster, leader };
}

/** Frames of a node to the others vanish. */
function silence({ network }: Cluster, id: NodeId): void {
  for (const other of NODES) if (other !== id) network.cut(id, other);
}

function ledElsewhere({ nodes }: Cluster, former: NodeId): boolean {
  return [...nodes].some(([id, { host }]) => id !== former && host.get(SHARD)?.leadsForSure() === true);
}

/**
 * The quiescence of node 1, which leads an idle shard with a replica on node 2; the check speaks
 * for node 2.
 */
function leading({ Quiescence, decodeHeartbeat }: Library) {
  const sent: NodeHeartbeat[] = [];
  const transport = {
    send: (_to: NodeId, _channel: string, parts: readonly Uint8Array[]) => {
      sent.push(decodeHeartbeat(Buffer.concat(parts)));
      return true;
    },
  } as unknown as PeerTransport;
  const madeUp: number[] = [];
  const runner = {
    id: SHARD,
    replica: 11,
    agreement: null,
    touchedAt: 0,
    closed: false,
    soft: { role: 'leader' },
    spec: { locate: (replica: ReplicaId) => (replica % 10) as NodeId },
    isIdle: () => true,
    paused: () => undefined,
    makeUp: (ticks: number) => madeUp.push(ticks),
    status: () => ({
      term: 1 as Term,
      last: 5 as Index,
      configuration: { voters: [11, 12], outgoing: [], learners: [], learnersNext: [] },
      progress: [{ replica: 12 as ReplicaId, active: true }],
    }),
  } as unknown as ShardRunner;
  const times = { heartbeatTicks: 4, idleTicks: 20, silenceTicks: 20 };
  const ports = { transport, random: () => 0.5, find: () => runner, onAnswer: () => {} };
  const quiescence = new Quiescence({ ...times, ...ports });
  quiescence.ticking.add(runner);
  /** Waits until node 1 asks, and gives the number of its request. */
  const asked = (): number => {
    for (let n = 0; n < 6; n += 1) {
      quiescence.tick(4);
      quiescence.beat();
    }
    const asks = sent.flatMap(({ notices }) => notices).filter((notice) => notice.type === 'ask');
    return asks.at(-1)?.request ?? 0;
  };
  const say = (sequence: number, ...notices: QuiescenceNotice[]): void => {
    const heard = sent.at(-1)?.sent ?? { process: 0, sequence: 0, tick: 0 };
    const said = { sent: { process: 9, sequence, tick: 1 }, heard, wantsAnswer: false, notices };
    quiescence.receive(2 as NodeId, said);
  };
  return { quiescence, runner, madeUp, asked, say, isTicking: () => quiescence.ticking.has(runner) };
}

const agree = (request: number): QuiescenceNotice => ({ type: 'agree', shard: SHARD, request });
const end: QuiescenceNotice = { type: 'end', shard: SHARD as ShardId };

/** What quiescent shards still owe. */
export const quiescenceMistakes: readonly Mistake[] = [
  {
    title: 'a quiescent leader whose followers no longer hear it is replaced in time, and knows',
    check: async (library) => {
      const { cluster, leader } = await quiescent(library);
      silence(cluster, leader.id);
      await cluster.run(650);
      expect(leader.shard.leadsForSure()).toBe(false);
      expect(ledElsewhere(cluster, leader.id)).toBe(false);
      await cluster.run(1_300);
      expect(ledElsewhere(cluster, leader.id)).toBe(true);
    },
    mutants: [
      {
        file: 'quiescence.ts',
        find: 'if (this.#now - peer.heardAt < this.#options.silenceTicks) continue;',
        replace: 'continue;',
      },
      {
        file: 'quiescence.ts',
        find: 'this.#peer(node).answeredAt : NEVER',
        replace: 'this.#peer(node).heardAt : NEVER',
      },
      { file: 'quiescence.ts', find: 'runner.makeUp(missed + late);', replace: 'runner.makeUp(0);' },
    ],
  },
  {
    title: 'followers learn that their quiescent leader is gone, also when that is lost at first',
    check: async (library) => {
      const { cluster, leader } = await quiescent(library);
      silence(cluster, leader.id);
      await leader.node.host.close(SHARD);
      await cluster.run(300);
      cluster.network.heal();
      await cluster.run(3_500);
      expect(ledElsewhere(cluster, leader.id)).toBe(true);
    },
    mutants: [
      {
        file: 'quiescence.ts',
        find: 'if (sequence <= heard.sequence) peer',
        replace: 'if (sequence > 0) peer',
      },
      {
        file: 'quiescence.ts',
        find: 'if (runner !== undefined && runner.agreement !== null) this.touched(runner);',
        replace: '',
      },
    ],
  },
  {
    title: 'a shard becomes quiescent by the answer to its last request only',
    check: (library) => {
      const { quiescence, runner, asked, say, isTicking } = leading(library);
      const first = asked();
      quiescence.touched(runner);
      const second = asked();
      expect(second).toBeGreaterThan(first);
      say(1, agree(first));
      expect(isTicking()).toBe(true);
      say(2, agree(second));
      expect(isTicking()).toBe(false);
    },
    mutants: [
      {
        file: 'quiescence.ts',
        find: 'agreement === null || agreement.request !== request',
        replace: 'agreement === null',
      },
    ],
  },
  {
    title: 'an agreement that was overtaken by its end is void',
    check: (library) => {
      const { asked, say, isTicking } = leading(library);
      const request = asked();
      say(6, end);
      say(5, agree(request));
      expect(isTicking()).toBe(true);
      const next = asked();
      say(8);
      say(7, agree(next));
      expect(isTicking()).toBe(true);
    },
    mutants: [
      { file: 'quiescence.ts', find: 'sent.sequence <= peer.heard.sequence', replace: 'sent.sequence < 0' },
    ],
  },
  {
    title: 'answers to what was sent before a pause do not confirm a leader after it',
    check: (library) => {
      const { quiescence, runner, asked, say } = leading(library);
      say(1, agree(asked()));
      quiescence.tick(4);
      quiescence.beat();
      quiescence.paused();
      expect(quiescence.unconfirmedTicks(runner)).toBe(Number.POSITIVE_INFINITY);
      say(2);
      expect(quiescence.unconfirmedTicks(runner)).toBe(Number.POSITIVE_INFINITY);
      quiescence.beat();
      say(3);
      expect(quiescence.unconfirmedTicks(runner)).toBe(0);
    },
    mutants: [
      { file: 'quiescence.ts', find: 'peer.answeredAt = NEVER;', replace: '' },
      { file: 'quiescence.ts', find: 'if (heard.sequence > peer.sequenceBeforePause) peer', replace: 'peer' },
    ],
  },
  {
    title: 'an answer does not confirm a leader that it says the follower has left',
    check: (library) => {
      const { quiescence, madeUp, asked, say } = leading(library);
      say(1, agree(asked()));
      for (let n = 0; n < 3; n += 1) {
        quiescence.tick(4);
        quiescence.beat();
      }
      say(2, end);
      expect(madeUp).toEqual([12]);
    },
    mutants: [
      {
        file: 'quiescence.ts',
        find: "for (const { type, shard } of notices) if (type === 'end') this.#end(shard);",
        replace: '',
      },
    ],
  },
  {
    title: 'a transfer that was lost goes on though the shard was quiescent',
    check: async (library) => {
      const { cluster, leader } = await quiescent(library);
      const target = cluster.followers()[0]?.shard.replica as ReplicaId;
      cluster.network.weather = { ...cluster.network.weather, lose: 1 };
      expect(leader.shard.transfer(target)).toBeNull();
      await cluster.run(20);
      cluster.network.weather = { ...cluster.network.weather, lose: 0 };
      await cluster.run(3_000);
      expect(leader.shard.leadsForSure() || ledElsewhere(cluster, leader.id)).toBe(true);
    },
    mutants: [
      {
        file: 'shard-runner.ts',
        find: 'this.#host.touched(this);\n    const answer = run(this.#core);',
        replace: 'const answer = run(this.#core);',
      },
    ],
  },
  {
    title: 'a node that was away is brought up to date as soon as it is heard',
    check: async (library) => {
      const { cluster } = await quiescent(library);
      const away = cluster.followers()[0]?.id as NodeId;
      silence(cluster, away);
      for (const other of NODES) if (other !== away) cluster.network.cut(other, away);
      await cluster.run(2_000);
      // Not refused: the others never learn that the process was gone.
      cluster.kill(away);
      await cluster.write('hello');
      await cluster.run(4_000);
      expect(cluster.leader().node.host.quiescent).toBeGreaterThan(0);
      await cluster.start(away);
      cluster.network.heal();
      await cluster.run(700);
      expect(cluster.words(away)).toEqual(['hello']);
    },
    mutants: [
      {
        file: 'quiescence.ts',
        find: 'for (const runner of [...peer.without]) this.touched(runner);',
        replace: '',
      },
    ],
  },
];
