import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { SECRET_FILE } from '../../peer/cluster-secret.ts';
import { type NodeConfig, splitAddress, validate } from './config.ts';
import { ConfigError } from './config-error.ts';
import { memorySize } from './memory-size.ts';

/**
 * The configurations of the `processes` nodes that one file stands for. The file describes the
 * first node of each machine; the others count ids and ports up. Throws a {@link ConfigError}.
 */
export function machineNodes({ processes, ...first }: NodeConfig): readonly NodeConfig[] {
  const { dataDirectory, tls } = first;
  // With the wrong layout, nodes would not see the data, and could found an empty cluster.
  if (processes === undefined) {
    if (!existsSync(join(dataDirectory, `node-${first.nodeId}`, 'identity'))) return [first];
    throw new ConfigError('processes', `${dataDirectory} holds several nodes; give --processes as before`);
  }
  if (existsSync(join(dataDirectory, 'identity'))) {
    throw new ConfigError('processes', `${dataDirectory} holds a single node; give another dataDirectory`);
  }
  const distances = Array.from({ length: processes }, (_, distance) => distance);
  const peers = first.peers.flatMap(({ id, address }) =>
    distances.map((distance) => ({ id: id + distance, address: raisePort(address, distance) })),
  );
  requireDistinct(
    'peers',
    peers.map(({ id }) => `the id ${id}`),
    `name only the first node of each machine, with ids at least ${processes} apart`,
  );
  const nodes = distances.map((distance) => {
    const nodeId = first.nodeId + distance;
    return validate({
      ...first,
      nodeId,
      peers,
      dataDirectory: join(dataDirectory, `node-${nodeId}`),
      listen: mapValues(first.listen, (address) => raisePort(address, distance)),
      advertise: mapValues(first.advertise, (address) => raisePort(address, distance)),
      tls: tls && mapValues(tls, (file) => file.replaceAll('{id}', String(nodeId))),
      clusterSecretFile: first.clusterSecretFile ?? join(dataDirectory, SECRET_FILE),
      memoryBytesMax: memorySize(first, processes),
      machine: first.machine ?? hostname(),
    });
  });
  const addresses = nodes.flatMap(({ listen }) => Object.values(listen));
  requireDistinct('listen', addresses, `choose ports at least ${processes} apart`);
  return nodes;
}

function requireDistinct(setting: string, values: readonly string[], remedy: string): void {
  const twice = values.find((value, at) => values.indexOf(value) < at);
  if (twice !== undefined) throw new ConfigError(setting, `two nodes would have ${twice}; ${remedy}`);
}

const raisePort = (address: string, distance: number): string =>
  address.replace(/\d+$/, String(splitAddress(address).port + distance));

const mapValues = (texts: Readonly<Record<string, string>>, change: (text: string) => string): object =>
  Object.fromEntries(Object.entries(texts).map(([name, text]) => [name, change(text)]));
