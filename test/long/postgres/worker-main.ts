/** Builds the projection through an inbox with default options. */
import { Cluster } from 'seriatim';
import { inbox } from 'seriatim/postgres';
import { bookingStatement, SUBSCRIPTION, TOPIC } from './books.ts';
import { openPool } from './open-pool.ts';

const { DATABASE_URL, SERIATIM_ENDPOINTS = '' } = process.env;
const pool = openPool({ connectionString: DATABASE_URL, application_name: `${process.pid}` });
const cluster = new Cluster({ endpoints: SERIATIM_ENDPOINTS.split(',') });
const statement = bookingStatement('projected_');
console.log('worker started');
await cluster.consumer({ topic: TOPIC, subscription: SUBSCRIPTION }).run(
  inbox(pool, { subscription: SUBSCRIPTION }).handler(async ({ group, value }, transaction) => {
    await transaction.query(statement, [group, `{${value}}`]);
  }),
);
