import type { WalletRequest } from './web-client.ts';

/** Each of these changes a good deposit, must get its status, and must have no effect. */
export const BAD_REQUESTS: Readonly<Record<string, readonly [number, Partial<WalletRequest>]>> = {
  json: [400, { body: '{"cents":' }],
  noBody: [400, { body: '' }],
  negative: [400, { input: { cents: -5 } }],
  infinite: [400, { body: '{"cents":1e999}' }],
  nested: [400, { body: `{"cents":5,"more":${'['.repeat(20_000)}${']'.repeat(20_000)}}` }],
  longAccount: [400, { account: 'a'.repeat(300) }],
  emptyId: [400, { id: '' }],
  stranger: [403, { headers: { 'x-user': 'stranger' } }],
  unknownMethod: [404, { method: 'depsoit' }],
  inheritedMethod: [404, { method: 'constructor' }],
  internalMethod: [404, { method: 'credit' }],
  large: [413, { input: { cents: 5, name: 'a'.repeat(100_000) } }],
  form: [415, { headers: { 'content-type': 'text/plain' } }],
  // These fit the input's schema, so only the step can refuse them.
  overflow: [422, { input: { cents: Number.MAX_SAFE_INTEGER } }],
  emptyPayee: [422, { method: 'transfer', input: { cents: 1, to: '' } }],
  longPayee: [422, { method: 'transfer', input: { cents: 1, to: 'a'.repeat(300) } }],
  malformedPayee: [422, { method: 'transfer', input: { cents: 1, to: '\ud800' } }],
  longTimerName: [422, { method: 'hold', input: { cents: 1, name: 'a'.repeat(200) } }],
};

/** What a client without the definition might send, and the code of the worker's refusal. */
export const BAD_ENVELOPES: Readonly<Record<string, readonly [string, string]>> = {
  rawText: ['INVALID_INPUT', 'five cents'],
  rawInput: ['INVALID_INPUT', '{"call":"deposit","input":{"cents":"5"}}'],
  rawInternalMethod: ['UNKNOWN_METHOD', '{"call":"credit","input":{"cents":5}}'],
};
