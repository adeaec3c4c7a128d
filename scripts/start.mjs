/**
 * `npm start`: three nodes on this machine. Installs and builds what is missing, starts the nodes
 * on their data, waits until every shard has a leader, runs a demonstration, and stays until
 * Ctrl-C.
 */
import { once } from 'node:events';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import {
  clientEndpoints,
  defaultPort,
  documentedPorts,
  localNodes,
  takenPorts,
} from './lib/local-cluster.mjs';
import { ownerOf } from './lib/port-owner.mjs';
import { prepare, root } from './lib/prepare.mjs';

const usage = `npm start -- [--once] [--no-demo] [--data DIR] [--port N]
  --once      end after the demonstration; exit 0 only if all of it held
  --no-demo   leave the demonstration out
  --data DIR  keep the nodes' data here instead of in .seriatim
  --port N    serve clients at N, N+1 and N+2 (default: ${defaultPort}); the ports for
              nodes and for HTTP are 100 and 200 higher, and the data of
              such a cluster is in .seriatim/port-N`;

/** The HTTP port of node 3 is 202 higher. */
const portMax = 65_535 - 202;

/** @typedef {import('./lib/node-process.mjs').NodeProcess} NodeProcess */

/** @returns {{ once: boolean, demo: boolean, data: string, port: number }} */
function readOptions() {
  try {
    const { values } = parseArgs({
      options: {
        once: { type: 'boolean', default: false },
        'no-demo': { type: 'boolean', default: false },
        data: { type: 'string' },
        port: { type: 'string', default: String(defaultPort) },
        help: { type: 'boolean', default: false },
      },
    });
    if (values.help) {
      console.log(usage);
      process.exit(0);
    }
    const port = Number(values.port);
    if (!Number.isInteger(port) || port < 1 || port > portMax) {
      throw new Error(`--port: ${values.port} is not a whole number from 1 to ${portMax}.`);
    }
    // npm runs scripts in the clone; a relative path means the directory the person is in.
    const from = process.env['INIT_CWD'] ?? process.cwd();
    const data = values.data ?? resolve(root, '.seriatim', port === defaultPort ? '' : `port-${port}`);
    return { once: values.once, demo: !values['no-demo'], data: resolve(from, data), port };
  } catch (error) {
    console.error(`${error instanceof Error ? error.message : error}\n\n${usage}`);
    process.exit(2);
  }
}

/**
 * Stops all nodes at once, each in its own order.
 * @param {readonly NodeProcess[]} nodes
 * @returns {Promise<boolean>} true when all that ran ended by themselves
 */
async function stopAll(nodes) {
  const running = nodes.filter((node) => node.running);
  const results = await Promise.all(running.map((node) => node.stop()));
  return results.every((ok) => ok);
}

/**
 * Takes over nodes that run already, such as one that was started by hand. Says who uses the ports
 * of the others.
 * @param {readonly NodeProcess[]} nodes
 * @param {readonly import('./lib/local-cluster.mjs').NodePorts[]} ports
 * @returns {Promise<boolean>} whether all nodes run or can be started
 */
async function canStart(nodes, ports) {
  let free = true;
  for (const [index, node] of nodes.entries()) {
    const taken = await takenPorts(ports.slice(index, index + 1));
    const [first] = taken;
    if (first === undefined) continue;
    const owner = ownerOf(first);
    if (node.adopt(owner?.pid)) {
      console.log(`Node ${node.id} runs already as process ${node.pid}.`);
      continue;
    }
    free = false;
    const who = owner === undefined ? 'a process of another user' : `process ${owner.pid}: ${owner.command}`;
    console.error(`Node ${node.id} can't start: port ${taken.join(', ')} of 127.0.0.1 is used by ${who}`);
    if (owner !== undefined) console.error(`  To stop that process: kill ${owner.pid}`);
  }
  if (!free) console.error('To use other ports: npm start -- --port N');
  return free;
}

/**
 * Starts the nodes and waits until every shard has a leader; says why when that fails.
 * @param {readonly NodeProcess[]} nodes
 * @param {import('@seriatim/client').Cluster} cluster
 * @param {AbortSignal} stopping
 */
async function startAll(nodes, cluster, stopping) {
  const { everyShardLed } = await import('./lib/cluster-status.mjs');
  for (const node of nodes) {
    if (!node.running) node.start();
    void node.ended.then(() => {
      if (stopping.aborted) return;
      console.log(`Node ${node.id} has ended; its log: ${node.logFile}`);
      console.log(
        `  To start it again (Ctrl-C here will not stop it):\n  ${node.program} --config ${node.configFile}`,
      );
    });
  }
  const giveUp = () => {
    if (stopping.aborted) return 'stopped before the cluster was ready';
    return nodes.every((node) => node.running) ? undefined : 'a node ended while it started';
  };
  try {
    const { nodes: found, meta, partitions } = await everyShardLed(cluster, nodes.length, { giveUp });
    const shards = `meta led by node ${meta?.leader}, ${partitions.length} partitions led`;
    console.log(`Ready: ${found.length} nodes, ${shards}.`);
  } catch (error) {
    if (!stopping.aborted) {
      for (const node of nodes) console.error(`--- ${node.logFile}\n${node.logTail()}`);
    }
    throw error;
  }
}

/**
 * Aborts when a person or the system asks to stop; the stop itself is bounded, a second request
 * changes nothing.
 * @returns {AbortController}
 */
function stopRequests() {
  const controller = new AbortController();
  for (const signal of /** @type {const} */ (['SIGINT', 'SIGTERM', 'SIGHUP'])) {
    process.on(signal, () => controller.abort());
  }
  return controller;
}

/**
 * @param {{ once: boolean, demo: boolean, data: string, port: number }} options
 * @returns {Promise<boolean>} whether all held
 */
async function main(options) {
  const ports = documentedPorts(3, options.port);
  const nodes = localNodes(options.data, ports);
  if (!(await canStart(nodes, ports))) return false;
  if (nodes.every((node) => node.running)) {
    // Another `npm start` may watch over them. It must not lose them when this one ends.
    console.log(`The cluster runs already. To stop it: kill ${nodes.map(({ pid }) => pid).join(' ')}`);
    return true;
  }
  const { Cluster } = await import('@seriatim/client');
  const endpoints = clientEndpoints(ports);
  const cluster = new Cluster({ endpoints });
  const stop = stopRequests();
  const stopping = stop.signal;
  let held = true;
  try {
    console.log(`Starting three nodes, data in ${options.data} ...`);
    await startAll(nodes, cluster, stopping);
    if (options.demo) {
      const { demonstrate } = await import('./lib/demonstration.mjs');
      held = await demonstrate(cluster);
    }
    if (!options.once && !stopping.aborted) {
      console.log(`\nClients: ${endpoints.join(',')}\nMetrics: http://127.0.0.1:${ports[0]?.http}/metrics`);
      console.log(`Console: http://127.0.0.1:${ports[0]?.http}/`);
      if (options.port !== defaultPort) {
        console.log(`For \`npx seriatim\`:\n  export SERIATIM_ENDPOINTS=${endpoints.join(',')}`);
      }
      console.log('Running. Ctrl-C stops these nodes.');
      await once(stopping, 'abort');
    }
  } catch (error) {
    console.error(error instanceof Error ? error.message : error);
    held = false;
  } finally {
    stop.abort();
    cluster.close();
    console.log('Stopping the nodes ...');
    const clean = await stopAll(nodes);
    console.log(clean ? 'Stopped.' : 'A node had to be killed or ended with an error; see its log.');
    held &&= clean;
  }
  return held;
}

const options = readOptions();
prepare();
process.exit((await main(options)) ? 0 : 1);
