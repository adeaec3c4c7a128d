import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { request } from 'node:http';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ProcessCluster } from '../../support/process-cluster.ts';

let nodes: ProcessCluster;
beforeAll(async () => {
  nodes = await ProcessCluster.start({ nodes: 1, settings: { insecure: true, logLevel: 'error' } });
});
afterAll(() => nodes.destroy());

test('a node warns of --insecure at every log level', () => {
  expect(readFileSync(nodes.node(1).logFile, 'utf8')).toContain('insecure: this node uses no TLS');
});

test.each([
  ['its own page', 200, {}],
  ['a form of another site', 400, { 'content-type': 'text/plain' }],
  ['a site that points its name at the node', 403, { host: 'localhost.example.com' }],
])('a call from %s gets the status %i', async (_from, status, given) => {
  const headers = { 'content-type': 'application/json', ...given };
  const url = `http://127.0.0.1:${nodes.ports[0]?.http}/api/ListTopics`;
  const [response] = await once(request(url, { method: 'POST', headers }).end('{}'), 'response');
  expect(response.resume().statusCode).toBe(status);
});
