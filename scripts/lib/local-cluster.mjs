/** Three nodes on this machine, as `npm start` runs them and tests do on other ports. */
import { join } from 'node:path';
import { NodeProcess, portIsFree } from './node-process.mjs';

/** Where node 1 serves clients, unless the user chooses another port. */
export const defaultPort = 7101;

/**
 * @typedef {{ readonly client: number, readonly peer: number, readonly http: number, readonly advertised?: number,
 *   readonly advertisedPeer?: number }} NodePorts
 *   `advertised`: where clients are told to connect, when that is not `client`; `advertisedPeer`: the same for other nodes
 */

/**
 * @param {number} count
 * @param {number} [first] where node 1 serves clients
 * @returns {NodePorts[]} the documented ports of nodes 1 to `count`
 */
export const documentedPorts = (count, first = defaultPort) =>
  Array.from({ length: count }, (_, index) => ({
    client: first + index,
    peer: first + index + 100,
    http: first + index + 200,
  }));

/** @param {number} port */
const local = (port) => `127.0.0.1:${port}`;

/**
 * The nodes of a cluster on loopback, not started. The first one that starts makes the secret that
 * they share.
 * @param {string} directory each node's data goes to `node-N` in it
 * @param {readonly NodePorts[]} ports one entry a node
 * @param {(node: number) => object} [settings] further settings of each node
 * @returns {NodeProcess[]}
 */
export function localNodes(directory, ports, settings = () => ({})) {
  const peers = ports.map((port, index) => ({
    id: index + 1,
    address: local(port.advertisedPeer ?? port.peer),
  }));
  return ports.map((port, index) => {
    const id = index + 1;
    const data = join(directory, `node-${id}`);
    return new NodeProcess(id, data, {
      nodeId: id,
      dataDirectory: data,
      listen: { client: local(port.client), peer: local(port.peer), http: local(port.http) },
      advertise: {
        client: local(port.advertised ?? port.client),
        peer: local(port.advertisedPeer ?? port.peer),
      },
      peers,
      clusterSecretFile: join(directory, 'cluster-secret'),
      ...settings(id),
    });
  });
}

/**
 * @param {readonly NodePorts[]} ports
 * @returns {string[]} addresses for clients
 */
export const clientEndpoints = (ports) => ports.map((port) => local(port.client));

/**
 * Finds out what would keep nodes from listening.
 * @param {readonly NodePorts[]} ports
 * @returns {Promise<number[]>} ports that are taken
 */
export async function takenPorts(ports) {
  const wanted = ports.flatMap((port) => [port.client, port.peer, port.http]);
  const free = await Promise.all(wanted.map(portIsFree));
  return wanted.filter((_, index) => free[index] !== true);
}
