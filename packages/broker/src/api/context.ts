import type { ProduceLimits } from '@seriatim/protocol';
import type { AccessAdmin } from '../access/identity.ts';
import type { Admin, MetaView, Operations, RouteAssigner } from '../contracts/cluster.ts';
import type { NodeContext } from '../contracts/context.ts';
import type { SubscriptionAdmin, SubscriptionDefinitions } from '../contracts/subscription.ts';
import type { MetaNodeAdmin } from '../control/admin/nodes.ts';
import type { ControlContext } from '../control/context.ts';
import type { Router } from '../control/router.ts';
import type { NodeHealth } from './admin/node-report.ts';

/** What the calls of the API share. It has no sockets and no files, so a simulation can give it. */
export interface ApiContext extends NodeContext, Pick<ControlContext, 'state' | 'submitChecked' | 'catchUp'> {
  /** The part of `state` that describes nodes, topics and routes. */
  readonly view: MetaView;
  /** The part of `state` that describes subscriptions. */
  readonly definitions: SubscriptionDefinitions;
  readonly router: Pick<Router, 'routeOf'>;
  readonly assigner: RouteAssigner;
  readonly admin: Admin;
  readonly operations: Operations;
  readonly subscriptions: SubscriptionAdmin;
  readonly access: AccessAdmin;
  readonly nodes: MetaNodeAdmin;
  readonly limits: ProduceLimits;
  /** What the node reports of itself. */
  readonly health: () => NodeHealth;
  /** Told how long each produce request took that was not refused. */
  readonly onProduced?: ((milliseconds: number) => void) | undefined;
}
