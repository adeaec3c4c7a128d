/** The OpenAPI description of the plain routes. docs/reference/openapi.json is a copy of it. */
import { SEND_ID_BYTES_MAX } from '@seriatim/protocol';
import { VERSION } from '../runtime/version.ts';
import { UP_TO } from './http-cancel.ts';
import { HTTP_ROUTES, type HttpRouteName } from './http-routes.ts';

const TEXT = { type: 'string' };
/** Without the format, generated clients have only 32 bits for it. */
const COUNT = { type: 'integer', format: 'int64', minimum: 0 };
const POSITION = { type: 'string', pattern: '^\\d+(:[0-9a-f]+){0,3}$' };
const BYTES = { 'application/octet-stream': { schema: { ...TEXT, format: 'binary' } } };
/** Any JSON. For a bare `{}`, openapi-python-client writes code that fails. */
const ANY_JSON = { 'application/json': { schema: { allOf: [{}] } } };

const schema = (name: string): object => ({ $ref: `#/components/schemas/${name}` });
const parameter = (name: string): object => ({ $ref: `#/components/parameters/${name}` });
const json = (description: string, name: string): object => ({
  description,
  content: { 'application/json': { schema: schema(name) } },
});
const object = (properties: object, ...optional: string[]): object => ({
  type: 'object',
  required: Object.keys(properties).filter((name) => !optional.includes(name)),
  properties,
});

const REFUSALS: Readonly<Record<number, string>> = {
  400: 'The request is wrong.',
  401: 'The credentials are missing or not valid.',
  403: 'The caller lacks a right, or httpHostNames lacks the host name.',
  404: 'The topic or the subscription does not exist.',
  429: 'A limit is reached. For a limit of the caller, Retry-After says how long to wait.',
  503: 'The cluster is not available at the moment.',
  504: 'The time is over.',
};
const SEND_REFUSALS: Readonly<Record<number, string>> = {
  ...REFUSALS,
  409: 'ID_REUSED: another value has this Idempotency-Key.',
  411: 'The request has neither a Content-Length nor chunks.',
  413: 'The message is too large.',
  415: 'The body is compressed, or a page of another site could have sent it.',
};

const refusals = (table: Readonly<Record<number, string>>): object => ({
  ...Object.fromEntries(Object.entries(table).map(([status, text]) => [status, json(text, 'Refusal')])),
  default: json('Another refusal.', 'Refusal'),
});

const VALUE = {
  description: 'The value of the message, stored byte for byte. The content type is not stored.',
  required: true,
  content: { ...ANY_JSON, ...BYTES },
};

const CALL_HEADERS = {
  'Idempotency-Key': { description: 'The id of the call. Repeat it to wait again.', schema: TEXT },
  'Seriatim-Position': { description: 'The position of the message in its group.', schema: POSITION },
  'Seriatim-Duplicate': {
    description: 'An earlier attempt stored the message.',
    schema: { type: 'boolean' },
  },
};
const unanswered = (text: string): object => ({ ...json(text, 'Unanswered'), headers: CALL_HEADERS });

interface Operation {
  readonly summary: string;
  readonly description: string;
  readonly headers: readonly string[];
  readonly requestBody?: object;
  readonly responses: object;
}

const OPERATIONS: Readonly<Record<HttpRouteName, Operation>> = {
  send: {
    summary: 'Send a message',
    description: 'Needs the right produce. Requests in parallel have no order.',
    headers: ['Idempotency-Key'],
    requestBody: VALUE,
    responses: { 200: json('The message is stored.', 'Receipt'), ...refusals(SEND_REFUSALS) },
  },
  call: {
    summary: 'Send a message, and wait for the reply of its step',
    description: 'Needs the rights produce and read.',
    headers: ['Idempotency-Key'],
    requestBody: VALUE,
    responses: {
      200: { description: 'The reply.', headers: CALL_HEADERS, content: BYTES },
      422: {
        description: 'The step has refused the call. The body is its reply.',
        headers: CALL_HEADERS,
        content: BYTES,
      },
      423: unanswered('GROUP_BLOCKED: the message is stored, but its group is parked or paused.'),
      424: unanswered(
        'No reply will come. NO_REPLY: the message is settled without one. CANCELLED: it was cancelled. ' +
          'UNKNOWN_SUBSCRIPTION, UNKNOWN_TOPIC: that was deleted after the message was stored.',
      ),
      ...refusals(SEND_REFUSALS),
      504: {
        description:
          'No reply came in time. With a receipt, the message is stored; repeat the call with the same key.',
        content: { 'application/json': { schema: { anyOf: [schema('Unanswered'), schema('Refusal')] } } },
      },
    },
  },
  cancel: {
    summary: "Cancel a group's messages",
    description:
      'Needs the right consume or resolve. The subscription never starts these messages again, and stores no step of theirs.',
    headers: [],
    responses: {
      200: json('The messages are cancelled, or were settled before.', 'Cancelled'),
      ...refusals({
        ...REFUSALS,
        400: "The request is wrong, or upTo comes after the group's last message.",
        404: 'The topic, the subscription or the group does not exist.',
        415: 'A page of another site could have sent it. From a browser, give the content type application/json.',
      }),
    },
  },
  state: {
    summary: "Read a group's state",
    description: 'Needs the right read or resolve.',
    headers: [],
    responses: {
      200: { description: 'The state.', content: BYTES },
      204: { description: 'The group has no state.' },
      ...refusals(REFUSALS),
    },
  },
  events: {
    summary: "Follow a group's messages",
    description: 'Needs the right read. Without a start, the stream begins with the first stored message.',
    headers: ['Last-Event-ID'],
    responses: {
      200: {
        description:
          'Server-sent events, whose ids are positions. The data is JSON: a MessageEvent, a GapEvent for the event gap, a ResetEvent for reset, an empty object for position, or a Refusal for error, which ends the stream.',
        content: { 'text/event-stream': { schema: TEXT } },
      },
      ...refusals(REFUSALS),
    },
  },
};

const BARE_KEY = `[!#-~][ -~]{0,${SEND_ID_BYTES_MAX - 1}}`;
/** The quotes are no part of the key, so they do not count for its length. */
const QUOTED_KEY = String.raw`"[ !#-\[\]-~]{1,${SEND_ID_BYTES_MAX}}"`;

const PARAMETERS: Readonly<Record<string, object>> = {
  topic: { in: 'path', required: true, schema: TEXT },
  subscription: {
    in: 'path',
    required: true,
    description: 'For a call or a state, it must have steps.',
    schema: TEXT,
  },
  group: {
    in: 'query',
    required: true,
    description: 'The message group: 1 to 256 bytes of UTF-8.',
    schema: { ...TEXT, minLength: 1 },
  },
  timeout: {
    in: 'query',
    description: 'How long to wait for the reply, from 1ms to 60s.',
    schema: { ...TEXT, pattern: '^\\d+(ms|s|m)$', default: '30s' },
  },
  upTo: {
    in: 'query',
    required: true,
    description: 'The sequence or the position of the last message to cancel, or all.',
    schema: { ...TEXT, pattern: UP_TO.source },
  },
  after: { in: 'query', description: 'Begin after this position or sequence.', schema: POSITION },
  last: { in: 'query', description: 'Begin with so many of the newest messages.', schema: COUNT },
  messageIds: {
    in: 'query',
    description: 'With true, each message has its messageId.',
    schema: { type: 'boolean' },
  },
  notices: {
    in: 'query',
    description: 'It can only be true: each stream has the events position and reset.',
    schema: { type: 'boolean', default: true },
  },
  lastEventId: { in: 'query', description: 'Like Last-Event-ID, if that header is missing.', schema: TEXT },
  'Idempotency-Key': {
    in: 'header',
    description: 'The id of the message in its group. A repeat stores nothing.',
    schema: { ...TEXT, pattern: `^(${BARE_KEY}|${QUOTED_KEY})$` },
  },
  'Last-Event-ID': {
    in: 'header',
    description: 'Continue after this event. It takes the place of after and last.',
    schema: POSITION,
  },
};

const ERROR_FIELDS = {
  code: { ...TEXT, description: 'A stable code, such as UNKNOWN_TOPIC.' },
  message: { ...TEXT, description: 'A sentence for people.' },
};

const RECEIPT_FIELDS = {
  group: TEXT,
  sequence: COUNT,
  routeEpoch: COUNT,
  position: { ...POSITION, description: 'For the parameters after and upTo.' },
  partition: COUNT,
  offset: COUNT,
};

const SCHEMAS = {
  Receipt: object({
    ...RECEIPT_FIELDS,
    duplicate: { type: 'boolean', description: 'An earlier attempt stored the message.' },
  }),
  FirstReceipt: object(RECEIPT_FIELDS),
  Cancelled: object({ cancelled: { ...COUNT, description: 'So many messages were not settled yet.' } }),
  Refusal: object({
    error: object(
      {
        ...ERROR_FIELDS,
        outcome: { ...TEXT, enum: ['not-applied', 'unknown'], description: 'unknown: it may be stored.' },
        limit: object({ name: TEXT, retryAfterMs: { type: 'number' } }),
        firstReceipt: {
          ...schema('FirstReceipt'),
          description: 'With ID_REUSED: the stored message that has this key.',
        },
      },
      'limit',
      'firstReceipt',
    ),
  }),
  Unanswered: object({
    error: object(
      {
        ...ERROR_FIELDS,
        outcome: { ...TEXT, enum: ['stored'] },
        reason: {
          ...TEXT,
          description:
            "Why the group waits. Only with the right consume or resolve. It can have another caller's data.",
        },
        stepOutcome: {
          ...TEXT,
          description: 'With NO_REPLY and CANCELLED: committed, not-committed or unknown.',
        },
      },
      'reason',
      'stepOutcome',
    ),
    receipt: schema('Receipt'),
  }),
  MessageEvent: object(
    {
      sequence: COUNT,
      routeEpoch: COUNT,
      timestamp: { ...COUNT, description: "The broker's time, milliseconds since 1970-01-01 UTC." },
      messageId: { ...TEXT, description: 'Identifies the message. Only with the parameter messageIds.' },
      value: { ...TEXT, description: 'The value, if it is UTF-8.' },
      valueBase64: { ...TEXT, description: 'Any other value.' },
    },
    'messageId',
    'value',
    'valueBase64',
  ),
  GapEvent: object({ removedMessages: { ...COUNT, description: 'So many are not stored any more.' } }),
  ResetEvent: object({
    reason: { ...TEXT, description: 'deleted, ended or replaced. Treat other words alike.' },
  }),
};

function pathItem(name: HttpRouteName): [string, object] {
  const { method, parameters, path } = HTTP_ROUTES[name];
  const { headers, ...operation } = OPERATIONS[name];
  const names = [...(path.match(/(?<=\{)\w+/g) ?? []), ...parameters, ...headers];
  return [
    path,
    { [method.toLowerCase()]: { operationId: name, parameters: names.map(parameter), ...operation } },
  ];
}

/** The description, as the node serves it. */
export function openApiText(): string {
  const parameters = Object.entries(PARAMETERS).map(([name, fields]) => [name, { name, ...fields }]);
  const description = {
    openapi: '3.1.0',
    info: { title: 'Seriatim', version: VERSION, summary: 'Send, call and follow over plain HTTP.' },
    // A node without security, and a client with a certificate, need no token.
    security: [{ token: [] }, {}],
    paths: Object.fromEntries((Object.keys(HTTP_ROUTES) as HttpRouteName[]).map(pathItem)),
    components: {
      securitySchemes: { token: { type: 'http', scheme: 'bearer' } },
      parameters: Object.fromEntries(parameters),
      schemas: SCHEMAS,
    },
  };
  return `${JSON.stringify(description, null, 2)}\n`;
}
