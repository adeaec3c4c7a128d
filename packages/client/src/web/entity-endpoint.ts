import { accepting, hasMethods, invalidArgument } from '../contracts/arguments.ts';
import { SeriatimError, toSeriatimError } from '../contracts/error.ts';
import { reasonOf } from '../contracts/reason.ts';
import { isMethodName } from '../entity/envelope.ts';
import { describeIssues, writeValue } from '../typed/json-value.ts';
import { errorReporter } from './error-reporter.ts';
import { failureOf, HttpFailure, invalidRequest, notFound, serverFault } from './http-failure.ts';
import { HTTP_HANDLER_OPTIONS, type HttpHandlerOptions } from './http-handler-options.ts';
import { callIdOf } from './idempotency-key.ts';
import { type RequestBody, readInput } from './request-input.ts';

/** What a handler uses of an entity. @inline */
export type CalledEntity<Methods = object> = { readonly name: string; of(key: string): Methods };

/** A request, whichever server has received it. */
interface HttpRequest {
  /** What `authorize` gets. */
  readonly original: unknown;
  readonly verb: string;
  /** Percent-encoded, and without the query. */
  readonly path: string;
  /** Aborts when the visitor has left. */
  readonly signal: AbortSignal;
  header(lowerCaseName: string): string | undefined;
  body(): RequestBody;
}

interface HttpAnswer {
  readonly status: number;
  readonly headers: Record<string, string>;
  readonly body: string;
}

interface Target {
  readonly key: string;
  readonly method: string;
}

/** As large as a state can be. */
const DEFAULT_BODY_BYTES_MAX = 64 * 1024;
const HEADERS = {
  'content-type': 'application/json',
  'cache-control': 'no-store',
  'x-content-type-options': 'nosniff',
};
const ENTITY = accepting<CalledEntity>('an entity', (value) => hasMethods(value, 'of'));

/** Turns HTTP requests into calls of an entity, and their results into answers. */
export class EntityEndpoint {
  readonly #entity: CalledEntity;
  readonly #options: HttpHandlerOptions<unknown>;
  /** It ends with a slash. */
  readonly #prefix: string;
  readonly #report: (error: SeriatimError) => Promise<void>;

  constructor(entity: unknown, options: unknown) {
    this.#entity = ENTITY(entity, 'entity');
    this.#options = HTTP_HANDLER_OPTIONS(options ?? {}, 'options');
    this.#prefix = (this.#options.prefix ?? '').replace(/\/?$/, '/');
    this.#report = errorReporter(`the HTTP handler of "${this.#entity.name}"`, this.#options.onError);
  }

  /** It never rejects. */
  async answer(request: HttpRequest): Promise<HttpAnswer> {
    try {
      return { status: 200, headers: HEADERS, body: `${outputJson(await this.#call(request))}\n` };
    } catch (error) {
      const failure = failureOf(error);
      const { status, headers, cause, code } = failure;
      if (cause !== undefined && code !== 'CANCELLED') void this.#report(toSeriatimError(cause));
      const hasKey = request.header('idempotency-key') !== undefined;
      return { status, headers: { ...HEADERS, ...headers }, body: `${failure.json(hasKey)}\n` };
    }
  }

  async #call(request: HttpRequest): Promise<unknown> {
    const { bodyBytesMax = DEFAULT_BODY_BYTES_MAX, timeout } = this.#options;
    const target = this.#targetOf(request.path);
    if (request.verb !== 'POST')
      throw new HttpFailure(405, 'INVALID_REQUEST', 'use POST', { headers: { allow: 'POST' } });
    // The result of `of` has only the public methods. That of a wrapper can inherit from Object.
    const methods = this.#entity.of(target.key);
    const method: unknown = Reflect.get(methods, target.method);
    if (!isMethodName(target.method) || typeof method !== 'function') throw notFound();
    // A page of another site can't send this type with the visitor's cookies, unless CORS lets it.
    if (!/^application\/json\s*(;[^,]*)?$/i.test(request.header('content-type') ?? ''))
      throw new HttpFailure(415, 'INVALID_REQUEST', 'send the header Content-Type: application/json');
    const user = await this.#authorize(request, target);
    const id = callIdOf(request.header('idempotency-key'), user);
    const input = await readInput(request.body(), Number(request.header('content-length')), bodyBytesMax);
    return method.call(methods, input, { id, timeout, signal: request.signal });
  }

  /** The whole path must fit, so that a key with a bare slash is not taken for a part of it. */
  #targetOf(path: string): Target {
    const [key, method, ...rest] = path.slice(this.#prefix.length).split('/');
    if (!path.startsWith(this.#prefix) || !key || !method || rest.length > 0) throw notFound();
    try {
      return { key: decodeURIComponent(key), method: decodeURIComponent(method) };
    } catch {
      throw invalidRequest('the path is not percent-encoded UTF-8');
    }
  }

  /** Gives the user, if `authorize` names one. */
  async #authorize({ original }: HttpRequest, target: Target): Promise<string | undefined> {
    let permission: unknown;
    try {
      permission = await this.#options.authorize(original, target);
    } catch (cause) {
      // It can be the error of another call, which says nothing about this one.
      throw serverFault(new SeriatimError('INTERNAL', `"authorize" failed: ${reasonOf(cause)}`, { cause }));
    }
    if (permission === true) return undefined;
    const { user, ...others } = Object(permission);
    // A further field, such as `allowed: false`, makes the result unclear.
    if (typeof user === 'string' && user !== '' && Object.keys(others).length === 0) return user;
    const advice = 'its result denies the request; to allow it, return true, or only { user } with a string';
    const cause = permission ? invalidArgument('authorize', advice) : undefined;
    throw new HttpFailure(403, 'PERMISSION_DENIED', 'this request is not allowed', { cause });
  }
}

/** The output's schema can turn a reply into a value that JSON does not have. */
function outputJson(output: unknown): string {
  const written = writeValue(output ?? null);
  if (written.issues === undefined) return written.value;
  throw new HttpFailure(424, 'INVALID_MESSAGE', 'the request was handled, but its output is not JSON', {
    outcome: 'stored',
    stepOutcome: 'committed',
    cause: new SeriatimError('INVALID_MESSAGE', describeIssues(written.issues, 'the output'), {
      outcome: 'unknown',
    }),
  });
}
