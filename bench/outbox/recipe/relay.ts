/**
 * Sends the rows of the outbox to a topic, each once, and in order per group. You may kill this
 * program at any time. It ends at any error, so let your platform start it again.
 */
import { setTimeout } from 'node:timers/promises';
import pg from 'pg';
import { Cluster, SeriatimError } from 'seriatim';

const { DATABASE_URL, SERIATIM_ENDPOINTS = '127.0.0.1:7101', TOPIC = 'orders' } = process.env;
/** Rows in one round. Further rows wait for the next round. */
const ROWS_MAX = 500;
/** Bytes of one group in one round. They must fit into one request of the producer. */
const GROUP_BYTES_MAX = 262_144;
/** The pause when the outbox is empty. */
const POLL_MILLISECONDS = 100;
/** Postgres disconnects a relay that hangs for this long with locked rows. Another can continue. */
const LOCK_MILLISECONDS_MAX = 10_000;

interface Row {
  readonly id: string;
  readonly message_group: string;
  readonly value: string;
  readonly producer_sequence: string | null;
}

/** Rows of one group that the broker does not have yet. */
interface Batch {
  readonly group: string;
  readonly rows: readonly Row[];
  readonly expectedSequence: number;
}

const database = new pg.Client({
  connectionString: DATABASE_URL,
  idle_in_transaction_session_timeout: LOCK_MILLISECONDS_MAX,
});
await database.connect();
const cluster = new Cluster({ endpoints: SERIATIM_ENDPOINTS.split(',') });
const producer = cluster.producer({ producerName: `outbox-${TOPIC}` });
// The first call takes the name over from an older relay.
await producer.positions(TOPIC, []);
console.log('relay started');

for (;;) {
  await database.query('begin');
  // No cursor: a row with a low id may commit late. The locks keep a second relay out.
  const { rows } = await database.query<Row>(`select * from outbox order by id limit ${ROWS_MAX} for update`);
  const batches = await reconcile(rows);
  await database.query('commit');
  await Promise.all(batches.map(send));
  if (rows.length === 0) await setTimeout(POLL_MILLISECONDS);
}

/**
 * Deletes the rows that the broker has, and numbers the others. Only this function deletes rows, so
 * a round after a crash is the same as any other round.
 */
async function reconcile(rows: readonly Row[]): Promise<Batch[]> {
  if (rows.length === 0) return [];
  const groups = [...new Set(rows.map((row) => row.message_group))];
  const stored: string[] = [];
  const numbered: { id: string; sequence: number }[] = [];
  const batches: Batch[] = [];
  for (const { group, lastProducerSequence, lastGroupSequence } of await producer.positions(TOPIC, groups)) {
    const unsent: Row[] = [];
    for (const row of rows.filter((one) => one.message_group === group)) {
      if (row.producer_sequence !== null && Number(row.producer_sequence) <= lastProducerSequence) {
        stored.push(row.id);
      } else {
        unsent.push(row);
        numbered.push({ id: row.id, sequence: lastProducerSequence + unsent.length });
      }
    }
    if (unsent.length > 0) batches.push({ group, rows: unsent, expectedSequence: lastGroupSequence });
  }
  await database.query('delete from outbox where id = any($1)', [stored]);
  await database.query(
    `update outbox set producer_sequence = numbered.sequence
     from json_to_recordset($1) as numbered (id bigint, sequence bigint) where outbox.id = numbered.id`,
    [JSON.stringify(numbered)],
  );
  return batches;
}

async function send({ group, rows, expectedSequence }: Batch): Promise<void> {
  const messages: { value: string }[] = [];
  let bytes = 0;
  for (const { value } of rows) {
    bytes += Buffer.byteLength(value);
    if (bytes > GROUP_BYTES_MAX) break;
    messages.push({ value });
  }
  try {
    await producer.sendMessageGroupBatch(TOPIC, group, messages, { expectedSequence });
  } catch (error) {
    // The group has expired since `positions`, and counts from 1 again. Nothing is stored, and the
    // next round gives the rows new numbers.
    if (!(error instanceof SeriatimError && error.code === 'SEQUENCE_CONFLICT')) throw error;
  }
}
