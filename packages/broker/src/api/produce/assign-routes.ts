import { RefusalError } from '@seriatim/protocol';
import type { TopicId } from '../../contracts/cluster.ts';
import type { Adder } from '../../contracts/memory.ts';
import type { NextRoute } from '../../meta/next-route.ts';
import type { ApiContext } from '../context.ts';

type Context = Pick<ApiContext, 'assigner' | 'memory' | 'state'>;

interface Wanted {
  readonly topic: TopicId;
  readonly names: readonly Uint8Array[];
  readonly adder: Adder;
  readonly deadline: number;
}

/**
 * Calls RouteAssigner.assign within the memory budget. After OVERLOADED, some of the groups may
 * have routes.
 */
export function assignRoutes(
  context: Context,
  wanted: Wanted,
  onProposed?: (route: NextRoute) => void,
): Promise<void> {
  const { adder, deadline, names, topic } = wanted;
  const complaint = context.memory?.of(topic).complaint('groups', adder);
  if (complaint) return wakeOnly(context, wanted, complaint);
  return context.assigner.assign(topic, names, deadline, onProposed);
}

/** Sleeping groups are refused last: their sends may be retries or cancels, and they sleep again. */
async function wakeOnly(
  { assigner, memory, state }: Context,
  { deadline, names, topic }: Wanted,
  complaint: string,
): Promise<void> {
  if (!memory?.of(topic).isHeavy('critical', 'groups'))
    await assigner.wake(
      topic,
      names.map((name) => Buffer.from(name).toString('utf8')),
      deadline,
    );
  if (names.some((name) => state.findRoute(topic, name, 0, name.length) < 0))
    throw new RefusalError('OVERLOADED', complaint);
}
