import { keptRelays, RELAY_TROUBLES, troubleOf } from '../../meta/relay-record.ts';
import type { MetaState } from '../../meta/state.ts';
import type { Time } from '../../runtime/time.ts';
import { by, gauge, type PulledMetric, type Sample } from './pulled-metrics.ts';

/** Every node gives these from its meta state, so they outlast the relays of a PostgreSQL outbox. */
export function relayMetrics(
  state: Pick<MetaState, 'relays'>,
  clock: Pick<Time, 'wallTime'>,
): PulledMetric[] {
  return [
    gauge(
      'seriatim_postgres_outbox_late',
      "1 if a PostgreSQL outbox's messages or reports are more than a minute late for this `cause`: `no-relay`, `no-database`, `stopped-group` or `slow`. Otherwise 0.",
      by(['outbox', 'id', 'cause'], () => {
        const now = clock.wallTime();
        return keptRelays(state.relays, now).flatMap((record) => {
          const [{ id, name: outbox }, trouble] = [record, troubleOf(record, now)];
          return RELAY_TROUBLES.map((cause): Sample => [{ outbox, id, cause }, Number(cause === trouble)]);
        });
      }),
    ),
  ];
}
