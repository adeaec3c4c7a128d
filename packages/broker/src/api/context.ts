import type { ProduceLimits, SmallCalls } from '@seriatim/protocol';
import type { AdmitRelayed, Caller } from '../access/caller.ts';
import type { ConfirmWaiting } from '../contracts/confirm-waiting.ts';
import type { NodeContext } from '../contracts/context.ts';
import type { MemoryAdmission } from '../contracts/memory.ts';
import type { ControlContext } from '../control/context.ts';
import type { MetaService } from '../control/service.ts';
import type { Stamp } from '../meta/fence-table.ts';
import type { AskLeader } from '../partition-calls/leader-call.ts';
import type { QuietTopics } from '../runtime/quiet-topics.ts';
import type { NodeHealth } from './admin/node-report.ts';

/** The public methods of a part of `control`. A test can give any object that has them. */
type Part<Name extends keyof MetaService> = Pick<MetaService[Name], keyof MetaService[Name]>;

/** What the calls of the API share. It has no sockets and no files, so a simulation can give it. */
export interface ApiContext extends NodeContext, Pick<ControlContext, 'state' | 'submitChecked' | 'catchUp'> {
  readonly router: Pick<Part<'router'>, 'routeOf'>;
  readonly assigner: Part<'assigner'>;
  readonly awakeGroups: Pick<Part<'awakeGroups'>, 'explain' | 'refusal'>;
  readonly admin: Part<'admin'>;
  readonly operations: Part<'operations'>;
  readonly subscriptions: Part<'subscriptions'>;
  readonly access: Part<'access'>;
  readonly nodes: Part<'nodes'>;
  readonly fences: Part<'fences'>;
  /** See FencedCalls. */
  readonly fencedCalls: { asking(stamp: Stamp): AskLeader };
  readonly metaActions: MetaService['actions'];
  /** Set in the context of an action. Call it before a change that takes none of the ways above. */
  readonly confirmWaiting?: ConfirmWaiting;
  /** Set in the context of an action. Such a change goes through it. */
  readonly askFenced?: AskLeader | undefined;
  /** Missing on a node without a budget: in a simulation, or in a user's test. */
  readonly memory?: MemoryAdmission | undefined;
  readonly quietTopics: Pick<QuietTopics, 'hasOther' | 'recentLoad'>;
  readonly limits: ProduceLimits;
  readonly admitRelayed: AdmitRelayed;
  /** What the node reports of itself. */
  readonly health: () => NodeHealth;
  /** Told how long each produce request took that was not refused. */
  readonly onProduced?: ((milliseconds: number) => void) | undefined;
}

/** The functions that answer these unary calls by `deadline`, monotonic milliseconds. */
export type Handlers<Name extends keyof SmallCalls> = {
  readonly [Call in Name]: (
    context: ApiContext,
    request: SmallCalls[Call][0],
    deadline: number,
    caller: Caller,
  ) => Promise<SmallCalls[Call][1]>;
};
