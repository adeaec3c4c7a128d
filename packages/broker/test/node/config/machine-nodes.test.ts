import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { loadConfig } from '../../../src/node/config/config.ts';
import { machineNodes } from '../../../src/node/config/machine-nodes.ts';

const FLAGS = '--processes 2 --node-id 21 --data-directory /none --peers 11=a:7201,21=[::1]:7201';
const nodesOf = (flags: string) =>
  machineNodes(loadConfig({ arguments: `${FLAGS} ${flags}`.split(' '), environment: {} }));

it('counts ids and ports up, and shares the secret and the machine', () => {
  const tls = '--tls-certificate-file {id}.pem --tls-key-file {id}.key --tls-authority-file all.pem';
  const nodes = nodesOf(`${tls} --advertise-client b:9000`);
  expect(nodes.map(({ nodeId }) => nodeId)).toEqual([21, 22]);
  expect(nodes[1]).toMatchObject({
    dataDirectory: '/none/node-22',
    listen: { client: '127.0.0.1:7102', peer: '127.0.0.1:7202', http: '127.0.0.1:7302' },
    advertise: { client: 'b:9001', peer: '127.0.0.1:7202' },
    tls: { certificateFile: '22.pem', keyFile: '22.key', authorityFile: 'all.pem' },
    clusterSecretFile: '/none/cluster-secret',
    machine: hostname(),
  });
  const peers = nodes[1]?.peers.map(({ id, address }) => `${id}=${address}`);
  expect(peers).toEqual(['11=a:7201', '12=a:7202', '21=[::1]:7201', '22=[::1]:7202']);
});

it('keeps the machine and the secret that the settings name', () => {
  const [, node] = nodesOf('--machine m --cluster-secret-file /s');
  expect(node).toMatchObject({ machine: 'm', clusterSecretFile: '/s' });
});

it.each([
  ['--processes 0', 'processes: must be a whole number from 1 to 64'],
  ['--processes 11', 'peers: two nodes would have the id 21'],
  ['--processes 33 --peers 21=a:1,61=b:1', 'peers: must be at most 64 nodes'],
  ['--listen-peer 127.0.0.1:7102', 'listen: two nodes would have 127.0.0.1:7102'],
  ['--listen-http 127.0.0.1:65535', 'listen.http: must have a port up to 65535'],
])('refuses %s', (flags, message) => {
  expect(() => nodesOf(flags)).toThrow(message);
});

it('refuses a single node in the directory of several', () => {
  const directory = mkdtempSync(join(tmpdir(), 'seriatim-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  mkdirSync(join(directory, 'node-21', 'identity'), { recursive: true });
  const config = loadConfig({
    arguments: `${FLAGS} --data-directory ${directory}`.split(' '),
    environment: {},
  });
  expect(() => machineNodes({ ...config, processes: undefined })).toThrow('give --processes');
});
