import { readFileSync } from 'node:fs';
import { request } from 'node:https';
import { Client, type ServiceError } from '@grpc/grpc-js';
import type { TlsFiles } from '@seriatim/client';
import {
  decodeProduceReply,
  fromServiceError,
  METHODS,
  type MethodName,
  RefusalError,
} from '@seriatim/protocol';
import { credentialsOf } from '../../packages/client/src/connection/credentials.ts';
import { messageType, methodOf } from '../../packages/protocol/src/message-types.ts';

/** What a caller shows. */
export interface Shown {
  readonly token?: string;
  readonly tls: TlsFiles;
  /** Only for HTTP. */
  readonly localAddress?: string;
}

export const METHOD_NAMES = Object.keys(METHODS) as MethodName[];

const typeOf = (name: MethodName) =>
  messageType(methodOf(METHODS[name].path.split('/')[1] ?? '', name).requestType);

/** A well-formed request of any call, about `topic`. */
export function requestAbout(name: MethodName, topic: string): object {
  const messages = [{ value: 'AA==', messageGroup: name === 'Produce' ? '' : 'g' }];
  const { fields } = typeOf(name);
  const all = {
    topic: name === 'DeclareTopic' ? { name: topic } : topic,
    name: 'topic' in fields ? 'other' : topic,
    messages,
    request: { topic, messages },
    open: { topic },
    subscription: fields['subscription']?.type === 'string' ? 'other' : { topic },
    toPartition: 0,
    ...(name === 'PinGroup' && { partition: 0 }),
    ...(name === 'SetState' && { state: '' }),
    ...(name === 'ResetSubscription' && { start: 0 }),
  };
  return Object.fromEntries(Object.entries(all).filter(([field]) => field in fields));
}

/** Makes any call over a new gRPC connection. Resolves with OK or the code of the error. */
export function callGrpc(address: string, shown: Shown, name: MethodName, given: object): Promise<string> {
  const { metadata, channel } = credentialsOf(shown);
  const client = new Client(address, ...channel(address));
  const same = (bytes: Buffer): Buffer => bytes;
  const call = client.makeBidiStreamRequest(METHODS[name].path, same, same, metadata);
  call.write(Buffer.from(typeOf(name).encode(typeOf(name).fromObject(given)).finish()));
  if (name !== 'Consume') call.end();
  return new Promise<string>((resolve) => {
    call.on('error', (error) => resolve(fromServiceError(error as ServiceError).code));
    call.on('end', () => resolve('OK'));
    call.on('data', (bytes: Buffer) => {
      const answer = name === 'OrderedProduceStream' ? decodeProduceReply(bytes).answer : null;
      resolve(answer instanceof RefusalError ? answer.code : 'OK');
    });
  }).finally(() => {
    call.cancel();
    client.close();
  });
}

/** Asks a node's HTTP port over a new connection; with `body` as a POST. */
export function callHttp(
  port: number,
  { token, tls, localAddress }: Shown,
  path: string,
  body?: object,
): Promise<{ status: number; text: string }> {
  const [ca, cert, key] = [tls.authorityFile, tls.certificateFile, tls.keyFile].map(
    (file) => file && readFileSync(file),
  );
  const headers = {
    'content-type': 'application/json',
    ...(token ? { authorization: `Bearer ${token}` } : {}),
  };
  const options = {
    host: '127.0.0.1',
    port,
    path,
    method: body ? 'POST' : 'GET',
    headers,
    ca,
    cert,
    key,
    localAddress,
    agent: false,
  };
  return new Promise((resolve, reject) => {
    request(options, async (response) => {
      // A stream may never end.
      const isStream = /ndjson|event-stream/.test(response.headers['content-type'] ?? '');
      const chunks = isStream ? response.take(1) : response;
      resolve({ status: response.statusCode ?? 0, text: (await chunks.toArray()).join('') });
    })
      .on('error', reject)
      .end(body && JSON.stringify(body));
  });
}
