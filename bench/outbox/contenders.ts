import { readFileSync } from 'node:fs';
import type { Pool, PoolClient } from 'pg';
import { outbox } from 'seriatim/postgres';
import { enqueue } from './recipe/enqueue.ts';

export type Add = (transaction: PoolClient, group: string, value: string) => Promise<unknown>;

export interface Contender {
  readonly name: string;
  /** The file of the relay's program. */
  readonly relay: string;
  /** Creates the tables. */
  create(pool: Pool, topic: string): Promise<Add>;
}

export const MODULE: Contender = {
  name: 'module',
  relay: 'test/long/postgres/relay-main.ts',
  async create(pool, topic) {
    const events = outbox(pool);
    await events.ensure();
    return (transaction, group, value) => events.add(transaction, topic, { group, value });
  },
};

/** The baseline: the recipe of the release 18fd2396. Leave its files unchanged. */
export const RECIPE: Contender = {
  name: 'recipe',
  relay: 'bench/outbox/recipe/relay.ts',
  async create(pool) {
    await pool.query(readFileSync(new URL('recipe/outbox.sql', import.meta.url), 'utf8'));
    return enqueue;
  },
};
