/** Asks the peers until it is clear whether and how this node takes part. */

import type { Clock, NodeId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import { isMembership, type Membership } from '../../meta/membership.ts';
import { pauseUnless } from '../../runtime/deadline.ts';
import { MetaFormatError, parseJson, toJson } from '../../runtime/json.ts';
import {
  decideFormation,
  type FormationAnswer,
  type FormationDecision,
  type FormationFacts,
} from './formation.ts';

/** How a node came to take part. */
export interface Formed {
  /**
   * `started`: the node uses the data on its disk. `lostIdentity`: it needs new replica ids, see
   * {@link askReplacement}.
   */
  readonly type: 'started' | 'lostIdentity';
  readonly clusterId: string;
  /** The boot number to go on with: the node's own, or a higher one when it lost its identity. */
  readonly bootNumber: number;
}

/** What forming needs of its node. */
export interface FormingOptions extends Omit<FormationFacts, 'answers' | 'waited' | 'membership'> {
  readonly clock: Clock;
  /** The newest known membership. An answer to `ask` may change it. */
  readonly membership?: () => Membership | null;
  /** Asks a peer; null: no answer (yet). Must end by itself. */
  readonly ask: (peer: NodeId) => Promise<FormationAnswer | null>;
  /** A random cluster id. */
  readonly drawClusterId: () => string;
  /** Told once per change of decision, for the log and the readiness page. */
  readonly onDecision: (decision: FormationDecision) => void;
}

/**
 * A formed node starts without the silent peers when no further peer has answered for this long,
 * milliseconds. Nodes that are started together begin to listen within this time. So the one that
 * knows most is heard.
 */
const SILENCE_MILLISECONDS = 2_000;
/** Between rounds of questions. */
const ROUND_MILLISECONDS = 200;

/**
 * Asks the peers until this node may take part, or is known to have lost its identity. Goes on
 * while peers are missing or belong to another cluster. Rejects with a {@link RefusalError}
 * SHUTTING_DOWN when `signal` aborts.
 */
export async function formCluster(options: FormingOptions, signal: AbortSignal): Promise<Formed> {
  const { clock, own } = options;
  let told = '';
  const answered = new Set<NodeId>();
  let lastNewAnswer = clock.now();
  while (!signal.aborted) {
    const membership = options.membership?.();
    const answers = await askAll(options);
    // A newer membership may name nodes that were not asked.
    if (membership !== options.membership?.()) continue;
    if ([...answers.keys()].some((peer) => !answered.has(peer))) lastNewAnswer = clock.now();
    for (const peer of answers.keys()) answered.add(peer);
    const waited = clock.now() - lastNewAnswer >= SILENCE_MILLISECONDS;
    const decision = decideFormation({ ...options, membership, answers, waited });
    const words = JSON.stringify(decision);
    if (words !== told) options.onDecision(decision);
    told = words;
    switch (decision.type) {
      case 'draw':
        return {
          type: 'started',
          clusterId: options.drawClusterId(),
          bootNumber: own.bootNumber,
        };
      case 'start':
        return { type: 'started', clusterId: decision.clusterId, bootNumber: own.bootNumber };
      case 'lostIdentity': {
        const { clusterId, bootNumber } = decision;
        return { type: 'lostIdentity', clusterId, bootNumber };
      }
      case 'wait':
      case 'notMember':
      case 'mismatch':
        await pauseUnless(clock, ROUND_MILLISECONDS, signal);
    }
  }
  throw new RefusalError('SHUTTING_DOWN', 'the node was stopped before its cluster was formed');
}

async function askAll(options: FormingOptions): Promise<Map<NodeId, FormationAnswer>> {
  const answers = new Map<NodeId, FormationAnswer>();
  const members = options.membership?.()?.members.map(({ id }) => id) ?? [];
  const peers = [...new Set([...options.configured, ...members])].filter((peer) => peer !== options.node);
  await Promise.all(
    peers.map(async (peer) => {
      const answer = await options.ask(peer).catch(() => null);
      if (answer !== null) answers.set(peer, answer);
    }),
  );
  return answers;
}

/** Encodes an answer. */
export const encodeFormationAnswer = (answer: FormationAnswer): Uint8Array => toJson({ version: 1, answer });

/** Reads an answer. Throws {@link MetaFormatError} if the bytes are not one. */
export function decodeFormationAnswer(bytes: Uint8Array): FormationAnswer {
  const { answer } = parseJson<{ readonly answer?: FormationAnswer | null }>(bytes, 'formation answer');
  if (answer?.type === 'empty') return answer;
  if (typeof answer?.clusterId === 'string') {
    if (answer.type === 'lost') return answer;
    if (answer.type === 'formed' && Number.isSafeInteger(answer.seen) && answer.seen >= 0) {
      const { membership = null } = answer;
      if (membership === null || isMembership(membership)) return answer;
    }
  }
  throw new MetaFormatError(`unknown formation answer "${answer?.type}": upgrade this node`);
}
