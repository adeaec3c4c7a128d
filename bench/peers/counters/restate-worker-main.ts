/** The counter as a virtual object: `restate-worker-main INSTALL_FOLDER PORT`. */
import { createServer } from 'node:http2';
import { createRequire } from 'node:module';
import { join } from 'node:path';

interface ObjectContext {
  get(name: string): Promise<number | null>;
  set(name: string, value: number): void;
}

// Restate's SDK needs this function, which Node 20 lacks.
if (!('withResolvers' in Promise)) Object.assign(Promise, { withResolvers });

const [folder = '', port] = process.argv.slice(2);
const restate = createRequire(join(folder, 'package.json'))('@restatedev/restate-sdk');
// Restate then keeps only the reply of a finished call, which is its faster setting.
const counter = restate.object({ name: 'counter', handlers: { add }, options: { journalRetention: 0 } });
createServer(restate.createEndpointHandler({ services: [counter] })).listen(Number(port), '127.0.0.1');

function withResolvers(): object {
  let resolve: unknown;
  let reject: unknown;
  const promise = new Promise((onValue, onError) => {
    resolve = onValue;
    reject = onError;
  });
  return { promise, resolve, reject };
}

async function add(context: ObjectContext, amount: number): Promise<number> {
  const total = amount + ((await context.get('total')) ?? 0);
  context.set('total', total);
  return total;
}
