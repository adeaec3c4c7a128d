/** Fills the table `files` as docs/build/projections.md teaches it. */
import pg from 'pg';
import { Cluster } from 'seriatim';
import { inbox } from 'seriatim/postgres';
import { applyBatch } from './files-table.ts';

const { DATABASE_URL, SERIATIM_ENDPOINTS = '' } = process.env;
const handled = inbox(new pg.Pool({ connectionString: DATABASE_URL }));
const cluster = new Cluster({ endpoints: SERIATIM_ENDPOINTS.split(',') });
await cluster
  .consumer({ topic: 'changes', subscription: 'files' })
  .run(handled.handler(applyBatch), { batch: 1000 });
