/** Commands on what the cluster remembers of PostgreSQL outboxes. They begin at RELAYS_LEVEL. */
import type { OutboxBacklog } from '@seriatim/protocol';
import type { MetaTables } from '../meta-tables.ts';
import { DONE, type Done, type Refused, refused } from '../model.ts';
import { keptRelays, type RelayRecord } from '../relay-record.ts';

const OUTBOXES_MAX = 512;
/** So one identity can't fill the table, nor the findings of an overview. */
const OWNED_OUTBOXES_MAX = 64;

interface RelayNews extends Pick<RelayRecord, 'id' | 'name' | 'owner'> {
  readonly time: number;
  /** Null: the relay can't use its database, and `errorCode` says why. */
  readonly backlog: OutboxBacklog | null;
  readonly errorCode: string;
}

export function noteRelay(tables: MetaTables, news: RelayNews): Done | Refused {
  const { id, name, owner, time, backlog, errorCode } = news;
  const kept = keptRelays(tables.relays, time);
  const old = kept.find((one) => one.id === id);
  if (old === undefined) {
    const owned = kept.filter((one) => one.owner === owner).length;
    if (owned >= OWNED_OUTBOXES_MAX || kept.length >= OUTBOXES_MAX) {
      const message = `the cluster can't watch this outbox: its limit is ${OWNED_OUTBOXES_MAX} for each identity, and ${OUTBOXES_MAX} in all; end a retired one with: seriatim outbox forget ID`;
      return refused('INVALID_REQUEST', message);
    }
  }
  const record: RelayRecord = {
    ...(old ?? { id, name, owner, firstAt: time, look: null, failure: null }),
    ...(backlog === null ? { failure: { at: time, code: errorCode } } : { look: { ...backlog, at: time } }),
  };
  tables.relays = old === undefined ? [...kept, record] : kept.map((one) => (one === old ? record : one));
  return DONE;
}

export function forgetRelay(
  tables: MetaTables,
  { id }: Pick<RelayRecord, 'id'>,
): { readonly type: 'relayForgotten'; readonly existed: boolean } {
  const existed = tables.relays.some((one) => one.id === id);
  tables.relays = tables.relays.filter((one) => one.id !== id);
  return { type: 'relayForgotten', existed };
}
