/** What the generators of the Go, Python and Java clients need to know of proto/. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import protobuf from 'protobufjs';
import { root as repository } from '../lib/prepare.mjs';

/**
 * @typedef {object} Field
 * @property {string} protoName as in the .proto file
 * @property {string} name in snake case; a duration or an instant has no `_ms`
 * @property {'string' | 'bytes' | 'bool' | 'number' | 'duration' | 'instant' | 'enum' | 'message'} kind
 * @property {string} type the scalar type, or the name of the enum or message
 * @property {boolean} repeated
 * @property {string} comment
 *
 * @typedef {{ name: string, comment: string, fields: Field[] }} Message
 * @typedef {{ protoName: string, name: string, number: number, comment: string }} EnumValue
 * @typedef {{ name: string, comment: string, values: EnumValue[] }} Enum
 *
 * @typedef {object} Method
 * @property {string} service
 * @property {string} name
 * @property {string} comment
 * @property {Message} request
 * @property {Message} response
 * @property {boolean} streams the node answers with a stream
 * @property {boolean} repeatable a client may repeat it after an unknown outcome
 *
 * @typedef {{ code: string, status: string, retryable: boolean, comment: string }} ErrorCode
 * @typedef {{ methods: Method[], messages: Message[], enums: Enum[], errors: ErrorCode[] }} Model
 */

/** Each client has its own code for these services and calls, or does not need them. */
const NOT_WRAPPED = new Set([
  ...['Workers', 'Testing', 'Backup', 'BackupWatch', 'OutboxWatch'],
  ...['InitProducer', 'OpenWriter', 'OrderedProduce', 'OrderedProduceStream', 'Produce', 'Fetch'],
  ...['Consume', 'Call', 'AwaitReplies', 'AwaitRepliesStream', 'ListSteps', 'GetTrend', 'MergeStates'],
  'SearchGroups',
]);
/** Calls that change nothing, or whose repeat has no further effect. */
const REPEATABLE = /^(?:Get|List|Describe|Explain|Find|Preview|Watch|Declare|Create(?:Topic|Subscription)$)/;
const INSTANTS = new Set(
  ['at', 'created', 'due', 'ended', 'first', 'last', 'last_access', 'producer_timestamp', 'since']
    .concat('failing_since', 'start_time', 'started', 'time', 'timestamp', 'until')
    .map((name) => `${name}_ms`),
);
const DURATIONS = new Set(
  ['backoff', 'backoff_max', 'cleanup_interval', 'group_ttl', 'id_window', 'lease', 'oldest_unsettled']
    .concat('expire_after', 'retention', 'retry_for', 'time_left', 'timeout')
    .map((name) => `${name}_ms`),
);

/** @returns {Model} the admin calls, all types that they use, and the error codes */
export function readModel() {
  const definitions = readDefinitions();
  const calls = definitions
    .filter((one) => one instanceof protobuf.Service)
    .flatMap((service) => service.methodsArray)
    .filter(({ name, parent }) => !NOT_WRAPPED.has(name) && !NOT_WRAPPED.has(parent?.name ?? ''));
  const used = usedTypes(calls);
  const types = definitions.filter((one) => used.has(one));
  const codes = /** @type {protobuf.Enum} */ (definitions.find(({ name }) => name === 'ErrorCode'));
  return {
    methods: calls.map(methodOf),
    messages: types.filter((one) => one instanceof protobuf.Type).map(messageOf),
    enums: types.filter((one) => one instanceof protobuf.Enum).map(enumOf),
    errors: enumOf(codes).values.slice(1).map(errorOf),
  };
}

/** @returns {protobuf.ReflectionObject[]} */
function readDefinitions() {
  const root = new protobuf.Root();
  root.resolvePath = (_origin, path) => join(repository, 'proto', path);
  const files = readdirSync(join(repository, 'proto/seriatim/v1')).sort();
  const paths = files.map((file) => `seriatim/v1/${file}`);
  root.loadSync(paths, { alternateCommentMode: true, keepCase: true }).resolveAll();
  return /** @type {protobuf.Namespace} */ (root.lookup('seriatim.v1')).nestedArray;
}

/**
 * @param {protobuf.Method[]} calls
 * @returns {Set<protobuf.ReflectionObject | null>}
 */
function usedTypes(calls) {
  /** @type {Set<protobuf.ReflectionObject | null>} */
  const used = new Set(calls.flatMap((call) => [call.resolvedRequestType, call.resolvedResponseType]));
  // The loop also visits the types that it adds.
  for (const type of used)
    if (type instanceof protobuf.Type) for (const field of type.fieldsArray) used.add(field.resolvedType);
  return used;
}

/** @param {protobuf.Method} call @returns {Method} */
function methodOf({ parent, name, comment, resolvedRequestType, resolvedResponseType, responseStream }) {
  return {
    service: parent?.name ?? '',
    name,
    comment: comment ?? '',
    request: messageOf(/** @type {protobuf.Type} */ (resolvedRequestType)),
    response: messageOf(/** @type {protobuf.Type} */ (resolvedResponseType)),
    streams: responseStream === true,
    repeatable: REPEATABLE.test(name),
  };
}

/** @param {protobuf.Type} type @returns {Message} */
function messageOf({ name, comment, fieldsArray }) {
  return { name, comment: comment ?? '', fields: fieldsArray.map(fieldOf) };
}

/** @param {protobuf.Field} field @returns {Field} */
function fieldOf(field) {
  const { name, type, repeated, comment } = field;
  const kind = kindOf(field);
  return { protoName: name, name: name.replace(/_ms$/, ''), kind, type, repeated, comment: comment ?? '' };
}

/**
 * Puts a comment on a duration into the words of a client, whose constant `forever` has no end.
 * @param {string} comment on one line @param {string} forever
 */
export const withForever = (comment, forever) =>
  comment.replace('for this many milliseconds', 'for this long').replace('2^53 - 1:', `${forever}:`);

/** @param {protobuf.Field} field @returns {Field['kind']} */
function kindOf({ name, type, resolvedType }) {
  if (resolvedType instanceof protobuf.Type) return 'message';
  if (resolvedType instanceof protobuf.Enum) return 'enum';
  if (type === 'string' || type === 'bytes' || type === 'bool') return type;
  if (INSTANTS.has(name)) return 'instant';
  if (DURATIONS.has(name)) return 'duration';
  if (name.endsWith('_ms')) throw new Error(`Add ${name} to INSTANTS or DURATIONS in ${import.meta.url}.`);
  return 'number';
}

/** @param {protobuf.Enum} type @returns {Enum} */
function enumOf({ name, comment, values, comments }) {
  const prefix = `${name.replace(/\B(?=[A-Z])/g, '_').toUpperCase()}_`;
  return {
    name,
    comment: comment ?? '',
    values: Object.entries(values).map(([protoName, number]) => ({
      protoName,
      name: protoName.replace(prefix, ''),
      number,
      comment: comments[protoName] ?? '',
    })),
  };
}

/** @param {EnumValue} value @returns {ErrorCode} */
function errorOf({ name, comment }) {
  const [, status, retryable, text] = /^([A-Z_]+)(, retryable)?\.\s+(.*)$/s.exec(comment) ?? [];
  if (status === undefined || text === undefined) throw new Error(`The comment of ${name} has no status.`);
  return { code: name, status, retryable: retryable !== undefined, comment: text };
}

/**
 * The codes after which the same call may succeed. The last two come from the clients themselves.
 * @param {ErrorCode[]} errors
 */
export const retryableCodes = (errors) => [
  ...errors.filter(({ retryable }) => retryable).map(({ code }) => code),
  'BUFFER_FULL',
  'EARLIER_FAILED',
];
