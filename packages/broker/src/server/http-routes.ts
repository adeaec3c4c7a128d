/** The plain HTTP routes, and how their URLs are read. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Clock } from '@seriatim/multiraft';
import { type MethodName, RefusalError } from '@seriatim/protocol';
import type { Caller } from '../access/caller.ts';
import type { Api } from '../api/api.ts';
import { HttpRefusal, invalid, quoted } from './http-refusal.ts';

export const ROUTES_PREFIX = '/v1/';
export const OPENAPI_PATH = '/v1/openapi.json';

export type HttpRouteName = 'send' | 'call' | 'cancel' | 'state' | 'events';

export interface HttpRoute {
  readonly method: 'GET' | 'POST';
  readonly path: string;
  /** The call that it makes. Rights, quotas, metrics and the audit log use this name. */
  readonly action: MethodName;
  /** The parameters of its query. */
  readonly parameters: readonly string[];
}

export const HTTP_ROUTES: Readonly<Record<HttpRouteName, HttpRoute>> = {
  send: {
    method: 'POST',
    path: '/v1/topics/{topic}/messages',
    action: 'OrderedProduce',
    parameters: ['group'],
  },
  call: {
    method: 'POST',
    path: '/v1/topics/{topic}/subscriptions/{subscription}/call',
    action: 'Call',
    parameters: ['group', 'timeout'],
  },
  cancel: {
    method: 'POST',
    path: '/v1/topics/{topic}/subscriptions/{subscription}/cancel',
    action: 'CancelMessages',
    parameters: ['group', 'upTo'],
  },
  state: {
    method: 'GET',
    path: '/v1/topics/{topic}/subscriptions/{subscription}/state',
    action: 'GetState',
    parameters: ['group'],
  },
  events: {
    method: 'GET',
    path: '/v1/topics/{topic}/events',
    action: 'Fetch',
    parameters: ['group', 'after', 'last', 'messageIds', 'notices', 'lastEventId'],
  },
};

const PATTERNS = Object.entries(HTTP_ROUTES).map(([name, { path }]) => ({
  name: name as HttpRouteName,
  pattern: new RegExp(`^${path.replace(/\{(\w+)\}/g, '(?<$1>[^/]+)')}$`),
}));

/** A route, with the parts of its path as the URL has them. */
export interface RouteMatch {
  readonly name: HttpRouteName;
  readonly parts: Readonly<Record<string, string>>;
}

/** What the URL of a request names. */
export interface HttpTarget {
  readonly topic: string;
  /** Empty if the route has none. */
  readonly subscription: string;
  readonly group: string;
  readonly parameters: ReadonlyMap<string, string>;
}

/** One request to a route, and what its answer needs of the node. */
export interface HttpExchange extends HttpTarget {
  readonly api: Api;
  readonly clock: Clock;
  readonly messageBytesMax: number;
  readonly caller: Caller;
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  /** Aborts when the caller has left. When the node stops, it aborts with a refusal. */
  readonly signal: AbortSignal;
}

/** Null: no route has this path. */
export function matchRoute(path: string): RouteMatch | null {
  for (const { name, pattern } of PATTERNS) {
    const parts = pattern.exec(path)?.groups;
    if (parts !== undefined) return { name, parts };
  }
  return null;
}

/** The refusal for a path that no route has. */
export function unknownRoute(): RefusalError {
  const routes = Object.values(HTTP_ROUTES).map(({ method, path }) => `${method} ${path}`);
  return new HttpRefusal(
    404,
    `there is no such route; there are ${routes.join(', ')} and GET ${OPENAPI_PATH}`,
  );
}

/** Checks the method and the URL. Throws INVALID_REQUEST or INVALID_GROUP. */
export function readTarget(
  { name, parts }: RouteMatch,
  { method, url = '' }: IncomingMessage,
  response: ServerResponse,
): HttpTarget {
  const route = HTTP_ROUTES[name];
  if (method !== route.method) {
    response.setHeader('allow', route.method);
    throw new HttpRefusal(405, `this route takes ${route.method}, not ${method}`);
  }
  const parameters = readQuery(route, url.includes('?') ? url.slice(url.indexOf('?') + 1) : '');
  const group = parameters.get('group') ?? '';
  if (group === '') throw new RefusalError('INVALID_GROUP', 'the URL names no group; add ?group=NAME');
  const { topic = '', subscription = '' } = parts;
  return { topic: decoded(topic), subscription: decoded(subscription), group, parameters };
}

/** URLSearchParams would replace what it can't decode, and so make one group of different names. */
function readQuery({ parameters: known }: HttpRoute, query: string): Map<string, string> {
  const parameters = new Map<string, string>();
  for (const pair of query.replaceAll('+', '%20').split('&')) {
    if (pair === '') continue;
    const [name = '', ...values] = pair.split('=').map(decoded);
    if (!known.includes(name))
      throw invalid(`the parameter ${quoted(name)} is unknown; this route has ${known.join(', ')}`);
    if (parameters.has(name)) throw invalid(`the parameter ${name} is given twice`);
    parameters.set(name, values.join('='));
  }
  return parameters;
}

function decoded(text: string): string {
  const advice = 'percent-encode it as UTF-8, as encodeURIComponent does';
  if (/[^!-~]|#/.test(text)) throw invalid(`the URL has a character that is not allowed there; ${advice}`);
  try {
    return decodeURIComponent(text);
  } catch {
    throw invalid(`${quoted(text)} in the URL can't be decoded; ${advice}`);
  }
}
