/**
 * How a simulated node comes to take part in its cluster: production decides, from what lies on the
 * disks.
 */
import { type FormationAnswer, formationAnswer, formCluster, ownIdentity } from '@seriatim/broker/internal';
import type { NodeId, RecoveredShard } from '@seriatim/multiraft';
import type { OpenedNodeStore } from '@seriatim/storage';
import type { SimulatedNetwork } from './network.ts';
import type { Scheduler } from './scheduler.ts';
import type { SimulatedProcess } from './simulated-process.ts';

/** A question and its answer take so long together. */
const ANSWER_MILLISECONDS = 1;
/** Pause before a silent peer is asked again by a node that needs its answer. */
const ASK_AGAIN_MILLISECONDS = 200;

/** A node's open disk, as far as others may ask about it. */
export interface Memory {
  readonly opened: OpenedNodeStore;
  /** Replicas found at the start; none after a loss. */
  readonly recovered: readonly RecoveredShard[];
}

/** What joining needs. */
export interface JoiningOptions extends Memory {
  readonly node: NodeId;
  readonly nodes: readonly NodeId[];
  readonly process: SimulatedProcess;
  readonly scheduler: Scheduler;
  readonly network: SimulatedNetwork;
  /** What a peer answers; null: it does not. */
  readonly answerOf: (peer: NodeId) => FormationAnswer | null;
  /**
   * The disk may hold an old copy: whoever watches over this start waits until every peer has said
   * what it knows.
   */
  readonly hearsAll: boolean;
  /** What it waits for, for people. */
  readonly onDecision: (decision: object) => void;
}

/**
 * Resolves when the node may take part, with the memory that it may use. `isLost`: none of it, so
 * it needs new replicas.
 */
export async function joinCluster(
  options: JoiningOptions,
): Promise<{ readonly memory: Memory; readonly isLost: boolean }> {
  const { node, nodes, process, opened, recovered, onDecision } = options;
  const { identity } = opened.store;
  const formed = await formCluster(
    {
      clock: process.clock,
      node,
      configured: nodes,
      own: identityOf(options),
      ask: (peer) => ask(options, peer),
      drawClusterId: () => 'simulated',
      onDecision,
    },
    new AbortController().signal,
  );
  let memory: Memory = { opened, recovered };
  const isLost = formed.type === 'lostIdentity';
  if (isLost) {
    const { losses, bootNumber } = identity.current;
    if (!losses.includes(bootNumber)) await identity.update({ losses: [...losses, bootNumber] });
    memory = { opened: recovered.length > 0 ? await opened.startOver() : opened, recovered: [] };
  }
  if (formed.bootNumber > identity.current.bootNumber) {
    await identity.update({ bootNumber: formed.bootNumber });
  }
  await identity.joinCluster(formed.clusterId);
  return { memory, isLost };
}

/** What a node with this memory answers to another one that starts. */
export function answerFrom(memory: Memory, to: NodeId): FormationAnswer {
  return formationAnswer(identityOf(memory), memory.opened.store.identity.seenBoot(to));
}

function identityOf({ opened, recovered }: Memory): ReturnType<typeof ownIdentity> {
  return ownIdentity(opened.store.identity.current, recovered.length > 0);
}

async function ask(options: JoiningOptions, peer: NodeId): Promise<FormationAnswer | null> {
  const { scheduler, process, network, node, answerOf, hearsAll } = options;
  for (;;) {
    await new Promise<void>((resolve) => {
      scheduler.after(ANSWER_MILLISECONDS, 'frame', process, resolve);
    });
    const answer = network.isOpen(node, peer) ? answerOf(peer) : null;
    if (answer !== null || !hearsAll) return answer;
    await process.sleep(ASK_AGAIN_MILLISECONDS);
  }
}
