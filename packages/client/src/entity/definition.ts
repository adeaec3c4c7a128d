/** Checks what an application says about an entity. */
import { DEFAULT_RETRY_FOR_MILLISECONDS } from '@seriatim/protocol';
import { plainName } from '../consumer/consumer-config.ts';
import {
  accepting,
  type Check,
  callback,
  duration,
  fields,
  flag,
  invalidArgument,
  list,
  nested,
  object,
  optional,
  text,
} from '../contracts/arguments.ts';
import { checkSchema } from '../typed/schema-check.ts';
import type { StandardSchema } from '../typed/standard-schema.ts';
import { isMethodName } from './envelope.ts';

/** An entity's definition, after its checks and with its defaults. */
export interface CheckedDefinition {
  readonly name: string;
  readonly state: StandardSchema;
  readonly methods: ReadonlyMap<string, CheckedMethod>;
  readonly emitsTo: readonly string[];
  readonly idWindowMs: number;
  readonly retryForMilliseconds: number;
}

export interface CheckedMethod {
  readonly name: string;
  readonly input: StandardSchema;
  readonly output: StandardSchema | undefined;
  readonly internal: boolean;
}

export interface ServedMethod extends CheckedMethod {
  readonly handler: (self: unknown, input: unknown) => unknown;
}

/** The definition of each `Entity`, for the sends of other entities. */
export const definitions: WeakMap<object, CheckedDefinition> = new WeakMap();

const DEFAULT_ID_WINDOW = '1h';

/** It refuses `{ id }`, because the caller means the options, and a repeat would take effect. */
const NO_INPUT: StandardSchema = {
  '~standard': {
    version: 1,
    validate: (value) =>
      value === undefined || (typeof value === 'object' && Object.keys(value ?? {}).length === 0)
        ? { value: undefined }
        : { issues: [{ message: 'the method takes no input; options are the second argument' }] },
  },
};

const schema: Check<StandardSchema> = (value, field) => {
  checkSchema(value as StandardSchema, field);
  return value as StandardSchema;
};
const positive = accepting<number>('a time above 0', (value) => typeof value === 'number' && value > 0);
const time = duration(positive);

const METHOD = nested<Omit<CheckedMethod, 'name'>>({
  input: (value, field) => schema(value ?? NO_INPUT, field),
  output: optional(schema),
  internal: (value, field) => flag(value ?? false, field),
});

const DEFINITION = fields<{
  state: StandardSchema;
  methods: object;
  emitsTo: string[];
  idWindow: number;
  retryFor: number;
}>({
  state: schema,
  methods: object,
  emitsTo: (value, field) => list(plainName)(value ?? [], field),
  idWindow: (value, field) => time(text(value ?? DEFAULT_ID_WINDOW, field), field),
  retryFor: (value, field) =>
    value === 'forever' ? Number.POSITIVE_INFINITY : time(value ?? DEFAULT_RETRY_FOR_MILLISECONDS, field),
});

/** Throws INVALID_ARGUMENT. */
export function checkDefinition(name: unknown, given: unknown): CheckedDefinition {
  const { state, methods, emitsTo, idWindow, retryFor } = DEFINITION(given, 'definition');
  return {
    name: plainName(name, 'name'),
    state,
    methods: new Map(Object.entries(methods).map(([method, parts]) => [method, checkMethod(method, parts)])),
    emitsTo,
    idWindowMs: idWindow,
    retryForMilliseconds: retryFor,
  };
}

/** Gives each method its handler. Throws INVALID_ARGUMENT. */
export function withHandlers({ methods }: CheckedDefinition, given: unknown): Map<string, ServedMethod> {
  const handlers = object(given, 'handlers');
  const served = new Map<string, ServedMethod>();
  for (const [name, method] of methods) {
    const handler = callback<ServedMethod['handler']>()(handlers[name], `handlers.${name}`);
    served.set(name, { ...method, handler: handler.bind(handlers) });
  }
  return served;
}

function checkMethod(name: string, given: unknown): CheckedMethod {
  const field = `methods.${name}`;
  if (!isMethodName(name)) {
    const rule = 'a name is a letter and up to 63 of [A-Za-z0-9_]';
    throw invalidArgument(field, `${rule}, and not "then", "toJSON" or a member of every object`);
  }
  if ('~standard' in Object(given)) throw invalidArgument(field, 'it is a schema; write { input }');
  return { name, ...METHOD(given, field) };
}
