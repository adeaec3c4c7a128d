/** Opens each ORM as its users do. `adapt` is that ORM's function from the manual. */
import { PrismaPg } from '@prisma/adapter-pg';
import { drizzle } from 'drizzle-orm/node-postgres';
import knex from 'knex';
import { Kysely, PostgresDialect } from 'kysely';
import pg from 'pg';
import { DataTypes, Sequelize } from 'sequelize';
import { DataSource, EntitySchema } from 'typeorm';

const opened = (db, adapt, close) => ({
  database: adapt(db),
  transaction: (work) => db.transaction((tx) => work(adapt(tx))),
  close,
});

export const open = {
  drizzle(url, adapt) {
    const db = drizzle(url);
    return opened(db, adapt, () => db.$client.end());
  },
  knex(url, adapt) {
    const db = knex({ client: 'pg', connection: url });
    return opened(db, adapt, () => db.destroy());
  },
  kysely(url, adapt) {
    const db = new Kysely({ dialect: new PostgresDialect({ pool: new pg.Pool({ connectionString: url }) }) });
    return {
      database: adapt(db),
      transaction: (work) => db.transaction().execute((tx) => work(adapt(tx))),
      close: () => db.destroy(),
    };
  },
  /** `prisma generate` downloads a program from outside the registry, so this begins at the driver. */
  async prisma(url, adapt) {
    const driver = await new PrismaPg({ connectionString: url }).connect();
    return {
      database: adapt(rawClient(driver)),
      async transaction(work) {
        const tx = await driver.startTransaction();
        const client = rawClient(tx);
        try {
          const result = await work(adapt(client));
          await client.$queryRawUnsafe('commit');
          await tx.commit();
          return result;
        } catch (error) {
          await client.$queryRawUnsafe('rollback');
          await tx.rollback();
          throw error;
        }
      },
      close: () => driver.dispose(),
    };
  },
  sequelize(url, adapt) {
    const db = new Sequelize(url, { logging: false });
    return {
      database: adapt(db),
      transaction: (work) => db.transaction((tx) => work(adapt(db, tx))),
      close: () => db.close(),
    };
  },
  async typeorm(url) {
    const db = await new DataSource({ type: 'postgres', url }).initialize();
    return opened(
      db,
      (same) => same,
      () => db.destroy(),
    );
  },
};

const rawClient = (driver) => ({
  async $queryRawUnsafe(sql, ...args) {
    const argTypes = args.map(() => ({ scalarType: 'string', arity: 'scalar' }));
    const { columnNames, rows } = await driver.queryRaw({ sql, args, argTypes });
    return rows.map((row) => Object.fromEntries(columnNames.map((name, index) => [name, row[index]])));
  },
});

/** Each creates the table `orders`, in the tool's most destructive way. */
export const synchronize = {
  async sequelize(url) {
    const db = new Sequelize(url, { logging: false });
    db.define('orders', { cents: DataTypes.INTEGER });
    await db.getQueryInterface().dropAllTables();
    await db.sync({ force: true });
    await db.close();
  },
  async typeorm(url) {
    const entities = [new EntitySchema({ name: 'orders', columns: { id: { type: 'int', primary: true } } })];
    const db = new DataSource({ type: 'postgres', url, entities, synchronize: true, dropSchema: true });
    await (await db.initialize()).destroy();
  },
};
