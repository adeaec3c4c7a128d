import { MOVED_GROUPS_MAX, type Route } from '@seriatim/protocol';
import { beginNow, callOptions, present } from '../connection/cluster-client.ts';
import type { CallOptions } from '../connection/cluster-connection.ts';
import type { RequestSender } from '../connection/request-sender.ts';
import { fields, flag, list, optional } from '../contracts/arguments.ts';
import { nameText, partitionNumber } from '../contracts/request-checks.ts';
import { topicGroup } from './places.ts';

/** Shows and changes which partition has which group. */
export interface RouteCalls {
  /** Gives the route of a group, and does not wake it. Throws UNKNOWN_GROUP if it has none. */
  get(topic: string, group: string, options?: CallOptions): Promise<Route>;

  /**
   * Gives the routes of a topic one by one. If the stream breaks, it throws and does not resume.
   * It includes sleeping groups, and does not wake them. A search through millions of them can take
   * tens of seconds: set `awakeOnly`, or use {@link get} for an exact name.
   *
   * A deleted group stays in the list until the group ends.
   */
  list(filter: RouteFilter): AsyncGenerator<Route, void, void>;

  /**
   * Moves groups to another partition of their topic, and returns how many are there at the end.
   * Producers and consumers go on, and each group keeps its order. Throws UNKNOWN_PARTITION, or
   * UNKNOWN_GROUP if a group has no route.
   *
   * A parked group stays parked when it moves, and a paused group stays paused.
   */
  move(topic: string, groups: readonly string[], toPartition: number, options?: CallOptions): Promise<number>;

  /**
   * Keeps a group in a partition, and moves it there first. Null lets it move again. Balancing
   * leaves the group out, and if it ends and begins again, it begins there.
   */
  pin(topic: string, group: string, partition: number | null, options?: CallOptions): Promise<void>;
}

/** Which routes to list. */
export interface RouteFilter {
  readonly topic: string;
  readonly partition?: number | undefined;
  /** Only groups whose names begin with this text. */
  readonly prefix?: string | undefined;
  /**
   * Leaves out sleeping groups.
   * @defaultValue false
   */
  readonly awakeOnly?: boolean | undefined;
}

const ROUTE_FILTER = fields<RouteFilter>({
  topic: nameText,
  partition: optional(partitionNumber),
  prefix: optional(nameText),
  awakeOnly: optional(flag),
});

/** Makes the calls of `cluster.admin.routes`. */
export function routeCalls(sender: RequestSender): RouteCalls {
  return {
    async get(topic, group, options = {}) {
      const { route } = await sender.call('GetRoute', topicGroup(topic, group), callOptions(options));
      return present(route, group);
    },

    list(filter) {
      return beginNow(() => {
        const { topic, partition, prefix = '', awakeOnly = false } = ROUTE_FILTER(filter, 'filter');
        const request = {
          topic,
          partition: partition ?? 0,
          anyPartition: partition === undefined,
          prefix,
          awakeOnly,
        };
        return sender.items(
          'ListRoutes',
          topic,
          {},
          (node) => node.listRoutes(request),
          (page) => page.routes,
        );
      });
    },

    async move(topic, groups, toPartition, options = {}) {
      const target = {
        topic: nameText(topic, 'topic'),
        toPartition: partitionNumber(toPartition, 'toPartition'),
      };
      const all = list(nameText)(groups, 'groups');
      const call = callOptions(options);
      let moved = 0;
      for (let from = 0; from < all.length; from += MOVED_GROUPS_MAX) {
        const some = all.slice(from, from + MOVED_GROUPS_MAX);
        const { movedGroups } = await sender.call('MoveGroups', { ...target, groups: some }, call);
        moved += movedGroups;
      }
      return moved;
    },

    async pin(topic, group, partition, options = {}) {
      const unpin = partition === null;
      const place = { partition: unpin ? 0 : partitionNumber(partition, 'partition'), unpin };
      await sender.call('PinGroup', { ...topicGroup(topic, group), ...place }, callOptions(options));
    },
  };
}
