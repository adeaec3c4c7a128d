import type { NodeId } from '@seriatim/multiraft';
import type { NodeContext } from '../contracts/context.ts';
import type { MetaAccess, MetaClient } from './client.ts';
import type { NodeAgent } from './member/node-agent.ts';
import type { GathererOptions } from './member/topic-gatherer.ts';
import type { MetaWaits } from './meta-waits.ts';

/** What the parts of `control` share. `MetaService` creates it. */
export interface ControlContext extends Omit<NodeContext, 'partitions'>, MetaAccess {
  /** The cluster as it was formed. */
  readonly cluster: { readonly id: string; readonly nodes: readonly NodeId[] };
  /** Counts the starts of this node. */
  readonly bootNumber: number;
  /** The members of the newest membership that this node has heard of. */
  readonly knownNodes: () => readonly NodeId[];
  readonly submit: MetaClient['submit'];
  readonly submitChecked: MetaClient['submitChecked'];
  readonly ask: NodeAgent['ask'];
  /** Without it, the leaders and replicas of all topics stay spread. */
  readonly gathering?: GathererOptions | undefined;
  readonly waits: MetaWaits;
  /** Brings `state` up to date with the cluster. Rejects with NOT_READY by `deadline`. */
  readonly catchUp: (deadline: number) => Promise<void>;
  /** Logs one line for operators, which says what went wrong or was done. */
  readonly onEvent: (event: string) => void;
}
