import { Agent, request } from 'node:http';
import { cycle } from '../clients/payloads.ts';
import type { Add } from './counter-loads.ts';

/** With a timeout, the agent closes an idle connection before the time that the server names. */
const IDLE_MILLISECONDS_MAX = 60_000;

/** Makes one request for each call, to these ports of this machine in turn. */
export function httpAdd(ports: readonly number[], pathOf: (key: string) => string): Add {
  const agent = new Agent({ keepAlive: true, timeout: IDLE_MILLISECONDS_MAX });
  const nextPort = cycle(ports);
  return (key, id) =>
    new Promise((resolve, reject) => {
      const headers = { 'content-type': 'application/json', 'idempotency-key': id };
      const options = {
        agent,
        headers,
        method: 'POST',
        host: '127.0.0.1',
        port: nextPort(),
        path: pathOf(key),
      };
      const sent = request(options, (response) => {
        let body = '';
        response.on('error', reject).on('data', (chunk) => {
          body += chunk;
        });
        response.on('end', () => {
          if (response.statusCode === 200) resolve(Number(body));
          else reject(new Error(`HTTP ${response.statusCode}: ${body}`));
        });
      });
      sent.on('error', reject).end('1');
    });
}
