import pg from 'pg';

/** A pool that outlives a kill of its server. Without a listener, `pg` would end the process. */
export function openPool(config: pg.PoolConfig): pg.Pool {
  return new pg.Pool(config).on('error', () => {});
}
