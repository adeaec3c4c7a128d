/** Calls one chosen node without the SDK: with a stock gRPC client, or over plain HTTP. */
import { Agent, type IncomingMessage, request } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { Client, credentials } from '@grpc/grpc-js';
import { loadSync, type MethodDefinition, type ServiceDefinition } from '@grpc/proto-loader';
import type { CallResponse } from '@seriatim/protocol';
import { type CallOutcome, type CallRequest, outcomeOfResponse } from '@seriatim/testkit';
import { repository } from '../../../support/source-files.ts';
import { SUBSCRIPTION } from '../steps/account.ts';

export const CALL_MILLISECONDS = 10_000;
/** The node's own answer comes first, unless the node is gone. */
const DEADLINE_MILLISECONDS = CALL_MILLISECONDS + 2_000;
const HTTP_CONNECTIONS_MAX = 32;

export type WireCaller = (topic: string, call: CallRequest) => Promise<CallOutcome>;

const definitions = loadSync('seriatim/v1/subscription.proto', {
  includeDirs: [join(repository, 'proto')],
  longs: Number,
  defaults: true,
});
const { path, requestSerialize, responseDeserialize } = (
  definitions['seriatim.v1.Subscriptions'] as ServiceDefinition
)['Call'] as MethodDefinition<object, CallResponse>;

export function grpcCaller(port: number): WireCaller {
  const client = new Client(`127.0.0.1:${port}`, credentials.createInsecure(), {
    'grpc.initial_reconnect_backoff_ms': 200,
    'grpc.max_reconnect_backoff_ms': 500,
  });
  return (topic, { group, id, value }) =>
    new Promise((resolve) => {
      const message = { messageGroup: group, value: Buffer.from(value) };
      const call = { topic, name: SUBSCRIPTION, id, timeoutMs: CALL_MILLISECONDS, message };
      const options = { deadline: Date.now() + DEADLINE_MILLISECONDS };
      client.makeUnaryRequest(
        path,
        requestSerialize,
        responseDeserialize,
        call,
        options,
        (error, response) => {
          if (response) return resolve(outcomeOfResponse(response));
          const [code = 'PEER_UNREACHABLE'] = error?.metadata.get('seriatim-code') ?? [];
          const [outcome] = error?.metadata.get('seriatim-outcome') ?? [];
          resolve({ code: `${code}`, isNotApplied: outcome === 'not-applied' });
        },
      );
    });
}

export function httpCaller(port: number): WireCaller {
  const agent = new Agent({ keepAlive: true, maxSockets: HTTP_CONNECTIONS_MAX });
  return (topic, { group, id, value }) =>
    new Promise((resolve) => {
      const unreachable = (): void => resolve({ code: 'PEER_UNREACHABLE' });
      const query = new URLSearchParams({ group, timeout: `${CALL_MILLISECONDS}ms` });
      const url = `http://127.0.0.1:${port}/v1/topics/${topic}/subscriptions/${SUBSCRIPTION}/call?${query}`;
      const headers = { 'content-type': 'application/octet-stream', 'idempotency-key': id };
      request(url, { method: 'POST', agent, headers }, (response) => {
        text(response).then((body) => resolve(outcomeOfHttp(response, body)), unreachable);
      })
        .on('error', unreachable)
        .end(value);
    });
}

/** A reply comes without the partition and the offset of its message. */
function outcomeOfHttp({ statusCode, headers }: IncomingMessage, body: string): CallOutcome {
  const duplicate = headers['seriatim-duplicate'] === 'true';
  if (statusCode === 200) return { reply: body, duplicate };
  const { error, receipt } = JSON.parse(body);
  if (receipt !== undefined) return { code: error.code, receipt, duplicate };
  return { code: error.code, isNotApplied: error.outcome === 'not-applied' };
}
