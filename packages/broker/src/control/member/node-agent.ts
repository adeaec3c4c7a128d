/**
 * What the meta leader asks of a node: to hand a leadership over, to say what it still holds, to
 * change a shard's members.
 */

import type { NodeId, Shard, ShardId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import type { Configuration, ConfigurationChange, RaftStatus, ReplicaId, Term } from '@seriatim/raft';
import type { NodeContext } from '../../contracts/context.ts';
import { hasMembers } from '../../meta/membership.ts';
import { CALL_KINDS, callPeer, type PeerCall, servePeer } from '../../peer/call.ts';
import { json, jsonAnswer } from '../../peer/codec.ts';
import { before } from '../../runtime/deadline.ts';
import { MetaFormatError } from '../../runtime/json.ts';
import { RepairWaits, type RepairWaitsOptions } from './repair-waits.ts';
import type { GatherOrder, GatherReport } from './topic-gatherer.ts';

/** A question of the meta leader; each may be asked again with the same effect. */
export type AgentQuestion =
  /** Hand the leadership of `shard` to `to`, if that is a voter that is caught up. */
  | { readonly type: 'transfer'; readonly shard: ShardId; readonly to: ReplicaId }
  /** Which of these shards have files or a replica here? */
  | { readonly type: 'holds'; readonly shards: readonly ShardId[] }
  /** Has the disk room for more replicas? */
  | { readonly type: 'room' }
  /** Has the node been well for long enough to get leaders? */
  | { readonly type: 'steady' }
  /** Bring the meta state up to date. */
  | { readonly type: 'catchUp' }
  /** Which of these topics does the node want to lead? */
  | ({ readonly type: 'gather' } & GatherOrder)
  /** Report on the replicas of these shards here. */
  | { readonly type: 'survey'; readonly shards: readonly ShardId[] }
  /** Make these the only voters without asking a majority, if the replica is still in `term`. */
  | {
      readonly type: 'force';
      readonly shard: ShardId;
      readonly voters: readonly ReplicaId[];
      readonly term: Term;
    }
  /** Take the next step to give `shard` these members. */
  | {
      readonly type: 'converge';
      readonly shard: ShardId;
      readonly voters: readonly ReplicaId[];
      readonly learners: readonly ReplicaId[];
    };

/**
 * `done`: nothing is left to do. `reason` explains the answer to people. `shards`: those that the
 * node holds.
 */
export interface AgentAnswer {
  readonly done: boolean;
  readonly reason: string;
  readonly shards: readonly ShardId[];
  readonly replicas?: readonly ReplicaReport[];
  readonly gathered?: GatherReport;
  /** The writes that the node's disk takes, out of DISK_LEVELS. 0.2.0 says it only without room. */
  readonly diskLevel?: number;
}

/** What a survey tells of one replica. */
export interface ReplicaReport
  extends Pick<RaftStatus, 'replica' | 'term' | 'last' | 'lastTerm' | 'configuration'> {
  readonly shard: ShardId;
  /** It leads, and a majority has just confirmed that. */
  readonly leads: boolean;
  readonly highWatermark: number;
  /** On a leader: the part of the log that the slowest learner has, from 0 to 1. */
  readonly copied: number;
}

/** {@link NodeAgent.ask}, for another node. */
export const AGENT: PeerCall<AgentQuestion, AgentAnswer> = {
  kind: CALL_KINDS.agent,
  request: json('question of the meta leader'),
  answer: jsonAnswer(),
};

/** What the agent needs of its node. */
export interface NodeAgentOptions
  extends Pick<NodeContext, 'node' | 'clock' | 'calls' | 'fitness'>,
    RepairWaitsOptions {
  /** The local replica of a shard, the meta shard's included. */
  readonly shard: (id: ShardId) => Shard | undefined;
  /** True while the shard has a replica or files on this node. */
  readonly holds: (id: ShardId) => boolean;
  /** The first offset that the local replica of a partition has not applied. */
  readonly highWatermark: (id: ShardId) => number;
  /** The members that a shard shall have, as this node's meta state says. */
  readonly wanted: (id: ShardId) => ConfigurationChange | null;
  /** True while a replica applies entries from before the node's start. */
  readonly isReplaying: () => boolean;
  readonly gather: (order: GatherOrder) => Promise<GatherReport>;
  /** See AgentAnswer. */
  readonly diskLevel: () => number;
  /** Brings this node's meta state up to date. */
  readonly catchUp: (deadline: number) => Promise<void>;
}

/**
 * A replica may become leader or voter only if it is at most this many entries behind the commit
 * index.
 */
const BEHIND_ENTRIES_MAX = 64;

const done = (reason: string): AgentAnswer => ({ done: true, reason, shards: [] });
const pending = (reason: string): AgentAnswer => ({ done: false, reason, shards: [] });

/** Answers questions about this node, and asks other nodes. */
export class NodeAgent {
  readonly #options: NodeAgentOptions;
  readonly #repairWaits: RepairWaits;

  constructor(options: NodeAgentOptions) {
    this.#options = options;
    this.#repairWaits = new RepairWaits(options);
    servePeer(options.calls, AGENT, (question, deadline) => this.#answerIfCurrent(question, deadline));
  }

  /**
   * Asks a node, which may be this one. Rejects with a {@link RefusalError} when it can't be
   * reached by `deadline`.
   */
  async ask(node: NodeId, question: AgentQuestion, deadline: number): Promise<AgentAnswer> {
    if (node === this.#options.node) return this.#answerIfCurrent(question, deadline);
    return callPeer(this.#options.calls, node, AGENT, question, deadline);
  }

  /**
   * Changes members only as the newest placement says. A late question could otherwise bring back
   * a replica whose files are gone. The shard's leader reads the placement within its own term, so
   * no later leader can act on an older one.
   */
  async #answerIfCurrent(question: AgentQuestion, deadline: number): Promise<AgentAnswer> {
    if (question.type === 'gather')
      return { ...done('the load is measured'), gathered: await this.#options.gather(question) };
    if (question.type === 'catchUp') await this.#options.catchUp(deadline);
    if (question.type !== 'converge') return this.answer(question);
    const { catchUp, clock, wanted } = this.#options;
    const shard = this.#options.shard(question.shard);
    const notLed = `shard ${question.shard} is not led here`;
    if (shard?.status().role !== 'leader') return pending(notLed);
    const { term } = shard.status();
    await catchUp(deadline);
    const confirmed = new Promise<boolean>((resolve) => shard.read(resolve));
    const leads = await before(clock, deadline, confirmed, () => new RefusalError('NO_LEADER', notLed));
    if (!leads || shard.status().term !== term) return pending(notLed);
    return hasMembers(question, wanted(question.shard))
      ? this.answer(question)
      : pending('the placement has changed');
  }

  /** Answers a question about this node. */
  answer(question: AgentQuestion): AgentAnswer {
    switch (question.type) {
      case 'transfer':
        return this.#transfer(question.shard, question.to);
      case 'holds': {
        const shards = question.shards.filter((shard) => this.#options.holds(shard));
        return { done: shards.length === 0, reason: `${shards.length} shards held`, shards };
      }
      case 'room': {
        const { diskHasRoom, diskLevel } = this.#options;
        const answer = diskHasRoom() ? done('the disk has room') : pending('the disk is nearly full');
        return { ...answer, diskLevel: diskLevel() };
      }
      case 'steady':
        // A leader serves only after its replay, so the partition would stop until then.
        if (this.#options.isReplaying()) return pending('the node replays its logs');
        return this.#options.fitness.isSteady
          ? done('the node is well')
          : pending('the node was unfit lately');
      case 'catchUp':
        return done('the meta state is current');
      case 'survey':
        return this.#survey(question.shards);
      case 'force': {
        const shard = this.#options.shard(question.shard);
        if (shard?.force === undefined || shard.status().term !== question.term)
          return pending(`shard ${question.shard} has changed`);
        shard.force(question.voters);
        return done(`shard ${question.shard} has new voters`);
      }
      case 'converge':
        return this.#converge(question.shard, question.voters, question.learners);
      default:
        throw new MetaFormatError('a question of the meta leader is unknown here: upgrade this node');
    }
  }

  #survey(shards: readonly ShardId[]): AgentAnswer {
    const replicas: ReplicaReport[] = [];
    for (const id of shards) {
      const shard = this.#options.shard(id);
      const isUnusable = shard === undefined ? this.#options.holds(id) : shard.status().awaitsImage;
      if (isUnusable)
        return { done: false, reason: 'a replica is closed, or has lost its state', shards: [id] };
      if (shard === undefined) continue;
      const { replica, term, last, lastTerm, configuration } = shard.status();
      const parts = configuration.learners.map((learner) => {
        const { done = 0, total = 1 } = shard.copied?.(learner) ?? {};
        return done / Math.max(1, total);
      });
      const figures = { highWatermark: this.#options.highWatermark(id), copied: Math.min(1, ...parts) };
      replicas.push({
        shard: id,
        replica,
        term,
        last,
        lastTerm,
        configuration,
        leads: shard.leadsForSure(),
        ...figures,
      });
    }
    return { ...done(`${replicas.length} replicas`), replicas };
  }

  #transfer(id: ShardId, to: ReplicaId): AgentAnswer {
    const shard = this.#options.shard(id);
    if (shard === undefined) return pending(`no replica of shard ${id} here`);
    const status = shard.status();
    if (status.role !== 'leader') return pending(`shard ${id} is not led here`);
    if (status.replica === to) return done(`shard ${id} is led by replica ${to} already`);
    if (!status.configuration.voters.includes(to)) return pending(`replica ${to} is not a voter`);
    const reason = behind(shard, to);
    if (reason !== null) return pending(reason);
    const refusal = shard.transfer(to);
    return refusal === null ? done(`shard ${id} is handed to replica ${to}`) : pending(refusal);
  }

  /**
   * Takes one step. Members that are missing first become learners. Once they have caught up, the
   * shard changes to the wanted members. A leader that shall leave hands over before that.
   */
  #converge(id: ShardId, voters: readonly ReplicaId[], learners: readonly ReplicaId[]): AgentAnswer {
    const shard = this.#options.shard(id);
    if (shard === undefined) return pending(`no replica of shard ${id} here`);
    const { role, configuration, configurationIndex, commit } = shard.status();
    if (role !== 'leader') return pending(`shard ${id} is not led here`);
    if (configuration.outgoing.length > 0 || configurationIndex > commit)
      return pending('a change of members is under way');
    if (hasMembers(configuration, { voters, learners })) return done('members are as wanted');
    const known = [...configuration.voters, ...configuration.learners];
    const missing = [...voters, ...learners].filter((replica) => !known.includes(replica));
    if (missing.length > 0) {
      const wanted = {
        voters: configuration.voters,
        learners: [...keep(configuration, voters, learners), ...missing],
      };
      return this.#change(shard, wanted.voters, wanted.learners);
    }
    for (const replica of voters) {
      if (configuration.voters.includes(replica)) continue;
      const reason = behind(shard, replica);
      if (reason !== null) return pending(reason);
    }
    const ready = voters.filter((replica) => replica === shard.replica || behind(shard, replica) === null);
    if (ready.length * 2 <= voters.length) return pending('the new members would have no majority');
    if (!voters.includes(shard.replica) && ready.some((replica) => handsOver(shard, replica))) {
      return pending('the leadership moves first');
    }
    const dropped = configuration.voters.filter(
      (replica) => replica !== shard.replica && !voters.includes(replica),
    );
    if (this.#repairWaits.review(shard, dropped) === 'keep')
      return pending('damaged records are repaired first');
    // Only a voter can take over. A leader that removed itself could not prepare its hand-over.
    if (!voters.some((replica) => configuration.voters.includes(replica))) {
      const otherLearners = learners.filter((replica) => replica !== shard.replica);
      return this.#change(shard, [...voters, shard.replica], otherLearners);
    }
    return this.#change(shard, voters, learners);
  }

  #change(shard: Shard, voters: readonly ReplicaId[], learners: readonly ReplicaId[]): AgentAnswer {
    const result = shard.change({ voters, learners }, () => {});
    return pending(result.type === 'accepted' ? 'a change of members has begun' : result.reason);
  }
}

/** Asks for a transfer. True also if a transfer to another replica is under way. */
function handsOver(shard: Shard, to: ReplicaId): boolean {
  const refusal = shard.transfer(to);
  return refusal === null || refusal === 'transferring';
}

/** Learners that stay, because they are wanted as voters or learners. */
function keep(
  configuration: Configuration,
  voters: readonly ReplicaId[],
  learners: readonly ReplicaId[],
): readonly ReplicaId[] {
  return configuration.learners.filter((replica) => voters.includes(replica) || learners.includes(replica));
}

/** Why a follower is not ready to lead or vote, or null. */
function behind(shard: Shard, replica: ReplicaId): string | null {
  const { commit, progress } = shard.status();
  const follower = progress.find((candidate) => candidate.replica === replica);
  if (follower === undefined || !follower.active) return `replica ${replica} does not answer`;
  if (follower.learner && follower.declines && commit - follower.match > BEHIND_ENTRIES_MAX)
    return `replica ${replica} waits for free disk space, or for its state`;
  if (follower.state === 'snapshot') return `replica ${replica} is receiving an image`;
  const entries = commit - follower.match;
  return entries > BEHIND_ENTRIES_MAX ? `replica ${replica} is ${entries} entries behind` : null;
}
