/**
 * Applies `CHANGES` messages through the inbox of the clone `BUILD`, or as many as it can in
 * `TURN_SECONDS`. It prints their number, and the milliseconds.
 */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import pg from 'pg';
import { applyBatch, applyOne, CREATE_FILES } from '../../test/long/postgres/projection/files-table.ts';

const { BUILD = '', BATCH, CHANGES, DATABASE_URL, SERIATIM_ENDPOINTS = '', SUBSCRIPTION = '' } = process.env;
const fromBuild = createRequire(join(BUILD, 'package.json'));
const { Cluster }: typeof import('seriatim') = fromBuild('seriatim');
const { inbox }: typeof import('seriatim/postgres') = fromBuild('seriatim/postgres');

const pool = new pg.Pool({ connectionString: DATABASE_URL });
const handled = inbox(pool);
await handled.ensure();
await pool.query(CREATE_FILES);
const cluster = new Cluster({ endpoints: SERIATIM_ENDPOINTS.split(',') });
const consumer = cluster.consumer({ topic: 'changes', subscription: SUBSCRIPTION });

let applied = 0;
function count(messages: number): void {
  applied += messages;
  // It waits for the last commit, and for the answers to all acknowledgements.
  if (applied >= Number(CHANGES)) void consumer.close();
}

setTimeout(() => consumer.close(), Number(process.env['TURN_SECONDS']) * 1000).unref();
const start = performance.now();
if (BATCH === '') {
  await consumer.run(handled.handler((one, transaction) => applyOne(one, transaction).then(() => count(1))));
} else {
  await consumer.run(
    handled.handler((all, transaction) => applyBatch(all, transaction).then(() => count(all.length))),
    { batch: Number(BATCH) },
  );
}
console.log(JSON.stringify({ applied, milliseconds: performance.now() - start }));
cluster.close();
await pool.end();
