/** A relay with default options. */
import { Cluster } from 'seriatim';
import { outbox } from 'seriatim/postgres';
import { openPool } from './open-pool.ts';

const { DATABASE_URL, SERIATIM_ENDPOINTS = '' } = process.env;
const pool = openPool({ connectionString: DATABASE_URL, application_name: `${process.pid}` });
outbox(pool).relay(new Cluster({ endpoints: SERIATIM_ENDPOINTS.split(',') }));
console.log('relay started');
