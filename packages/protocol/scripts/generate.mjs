/**
 * Writes src/generated from proto/seriatim/v1/*.proto: the descriptors, the API's types, constants
 * and services with the comments of the proto files, the error codes, and the codecs of the hot
 * messages. With --check it only compares.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import protobuf from 'protobufjs';
import { fileDescriptor } from './file-descriptor.mjs';

const here = dirname(fileURLToPath(import.meta.url));
const protoRoot = join(here, '..', '..', '..', 'proto');
const target = join(here, '..', 'src', 'generated');
const PACKAGE = 'seriatim.v1';
const HEAD = '// Generated from proto/seriatim/v1 by packages/protocol/scripts/generate.mjs. Do not edit.\n';
/** Longest line of a comment. */
const COLUMNS_MAX = 100;

/** Calls whose responses gRPC passes on as bytes: the generated codecs write and read them. */
const BYTES_ANSWERED = new Set(['Fetch']);
/** The same for requests and responses. */
const BYTES = new Set(['OrderedProduce', 'OrderedProduceStream', 'Produce', 'Consume', 'Work']);
/** Produce requests, which the strict walker reads, and the frame around them. */
const READ_BY_HAND = new Set(['OrderedProduceRequest', 'ProduceRequest', 'OrderedProduceCall']);
/** Messages whose Message stays bytes. */
const WITH_RAW_MESSAGE = new Set(['TimerChange', 'Emit']);
/** Fields that most messages leave out. */
const OPTIONAL = new Set([
  'DeclarationReport.removedMessages',
  'PartitionLag.removedBeforeStart',
  'PartitionReset.removedMessages',
  'CreateSubscriptionRequest.expireAfterMs',
  'SubscriptionInfo.expireAfterMs',
  'AlterSubscriptionRequest.defaults',
  'PreviewRetentionRequest.expireAfterMs',
  'PreviewRetentionResponse.fullBacklogs',
  'FinishUpgradeRequest.acceptBacklogs',
  'FetchRequest.wholeTopic',
  'FetchResponse.afterPartitions',
  'FetchResponse.afterOffsets',
  'Reply.refused',
  'RecordedReply.refused',
  'CallAnswer.refused',
  'ConsumeResponse.canRefuse',
  'ConsumeResponse.subscriptionId',
  'ConsumeResponse.dueRuns',
  'ExplainGroupResponse.etag',
  'Route.etag',
  'PendingTimer.etag',
  'DescribeTopicResponse.etag',
  'DescribeSubscriptionResponse.etag',
  'SubscriptionSummary.etag',
  'ResolveGroupRequest.etag',
  'ResolveGroupRequest.withNewMessages',
  'SetStateRequest.etag',
  'RewindGroupRequest.etag',
  'DiscardSendsRequest.etag',
  'DeleteGroupRequest.etag',
  'DeleteGroupRequest.withNewMessages',
  'CancelTimerRequest.etag',
  'CancelTimerRequest.who',
  'CancelTimerRequest.why',
  'AlterTopicRequest.etag',
  'DeleteTopicRequest.etag',
  'AlterSubscriptionRequest.etag',
  'DeleteSubscriptionRequest.etag',
  'ResetSubscriptionRequest.etag',
  'PauseSubscriptionRequest.etag',
  'ResumeSubscriptionRequest.etag',
  'StartRepairRequest.etag',
  'ListSubscriptionActionsRequest.operatorsOnly',
  'ListSubscriptionActionsRequest.cursor',
  'ListSubscriptionActionsResponse.nextCursor',
  'ExplainGroupRequest.wholeHead',
  'CancelTimerRequest.listed',
  'CancelTimerRequest.dueMs',
  'CancelTimerRequest.subscription',
  'DeleteTopicRequest.discardEmits',
  'DescribeClusterRequest.leadersOf',
  'ListRoutesRequest.awakeOnly',
  'CreateTopicRequest.holdTimers',
  'CreateTopicRequest.idWindowMs',
  'CreateTopicRequest.compress',
  'TopicInfo.compress',
  'OrderedProduceRequest.timers',
  'OrderedProduceRequest.runIds',
  'OrderedProduceRequest.runAgesMs',
  'OrderedProduceRequest.runParts',
  'OrderedProduceRequest.partLengths',
  'OrderedProduceRequest.partIds',
  'OrderedProduceRequest.waitMs',
  'OrderedProduceRequest.stopWaiting',
  'OrderedProduceRequest.guardProducerId',
  'OrderedProduceRequest.guardEpoch',
  'InitProducerResponse.featureLevel',
  'OpenWriterResponse.featureLevel',
  'PartitionError.retryable',
  'CallError.retryable',
  'CallError.refusedRuns',
  'CallError.firstReceipt',
  'PartitionError.firstReceipt',
  'CallAnswer.reason',
  'CallAnswer.stepOutcome',
  'NodeInfo.version',
  'NodeInfo.commit',
  'Overview.notes',
  'WorkRequest.slots',
  'WorkResponse.cancelledTasks',
  'WorkRequest.takesAhead',
  'WorkRequest.progress',
  'WorkRequest.takesStepsAhead',
  'WorkStatus.givesStepsAhead',
  'Task.timerHorizonMs',
  'Task.parts',
  'WorkOpen.batch',
  'WorkResponse.status',
  'FetchRequest.timeMs',
  'FetchRequest.afterSequence',
  'FetchRequest.lastMessages',
  'FetchRequest.notices',
  'FetchRequest.position',
  'FetchResponse.resetReason',
  'FetchResponse.position',
  'FetchResponse.history',
  'Effects.replies',
  'ConsumeRequest.recallsObeyed',
  'ConsumeRequest.retriesBelow',
  'ConsumeRequest.closing',
  'ConsumeEvent.limitsRetries',
  'ConsumeResponse.suspectWeights',
  'ConsumeOpen.streamNumber',
  'Step.listsNoTimers',
  'CreateSubscriptionRequest.steps',
  'CreateSubscriptionRequest.emitsTo',
  'CreateSubscriptionRequest.timersInOrder',
  'CreateSubscriptionRequest.retryForMs',
  'ListWaitingGroupsRequest.withRetrying',
  'ListWaitingGroupsRequest.cause',
  'ResolveGroupRequest.withRetrying',
  'StartRepairRequest.retrying',
  'TaskResult.keepsFailures',
  'TaskResult.postponesWhole',
  'TimerChange.shared',
  'ResetSubscriptionRequest.state',
  'RewindGroupRequest.state',
  'ResolveGroupRequest.anyWaiting',
]);

const root = new protobuf.Root();
root.resolvePath = (_origin, path) => join(protoRoot, path);
root.loadSync(
  ['broker', 'subscription', 'access', 'desk', 'nodes', 'backup', 'work', 'errors', 'testing'].map(
    (name) => `seriatim/v1/${name}.proto`,
  ),
  {
    alternateCommentMode: true,
  },
);
root.resolveAll();

/** @type {ReadonlyArray<protobuf.ReflectionObject>} */
const definitions = /** @type {protobuf.Namespace} */ (root.lookup(PACKAGE)).nestedArray;
const allServices = definitions.filter((one) => one instanceof protobuf.Service);
/** The services of every node. Only a test node has Testing, so no table or reflection lists it. */
const services = allServices.filter(({ name }) => name !== 'Testing');
/** These travel as text, so they get a table instead of constants. */
const errorCodes = root.lookupEnum('ErrorCode');
const enums = definitions.filter((one) => one instanceof protobuf.Enum && one !== errorCodes);
const messages = definitions.filter((one) => one instanceof protobuf.Type);

/** Requests and responses that gRPC passes on as bytes, and a group's state. */
const hot = new Set(
  services.flatMap(({ methodsArray }) =>
    methodsArray.flatMap(({ name, resolvedRequestType, resolvedResponseType }) => [
      ...(BYTES.has(name) ? [resolvedRequestType] : []),
      ...(BYTES.has(name) || BYTES_ANSWERED.has(name) ? [resolvedResponseType] : []),
    ]),
  ),
).add(root.lookupType('StoredState'));

/**
 * What the codecs do with a field. `stored`: messages, which travel as they lie on disk. `frame`: a
 * hot message inside another one, or the message of a timer or an emit; it stays bytes.
 * @param {protobuf.Field} field
 */
function kindOf({ parent, resolvedType, type, repeated }) {
  if (resolvedType instanceof protobuf.Type) {
    if (repeated && resolvedType.name === 'Message') return 'stored';
    return hot.has(resolvedType) || WITH_RAW_MESSAGE.has(parent?.name ?? '') ? 'frame' : 'message';
  }
  if (type === 'bool') return 'boolean';
  return type === 'string' || type === 'bytes' ? type : 'number';
}

/**
 * Puts the words of a paragraph, or of an item of a list (`- …`), into lines.
 * @param {string} text
 * @param {number} widthMax
 */
function fill(text, widthMax) {
  const hanging = text.startsWith('- ') ? '  ' : '';
  const [first = '', ...words] = text.trim().split(/\s+/);
  const lines = [first];
  for (const word of words) {
    const line = `${lines.at(-1)} ${word}`;
    if (line.length > widthMax) lines.push(hanging + word);
    else lines[lines.length - 1] = line;
  }
  return lines;
}

/** @param {string | null | undefined} text @param {string} indent */
function comment(text, indent) {
  if (!text) return '';
  const widthMax = COLUMNS_MAX - indent.length - 3;
  const lines = text.split(/\n\s*\n/).flatMap((paragraph, index) => {
    const items = paragraph.trim().split(/\n\s*(?=- )/);
    return [...(index === 0 ? [] : ['']), ...items.flatMap((item) => fill(item, widthMax))];
  });
  const [only = ''] = lines;
  if (lines.length === 1 && indent.length + only.length + 7 <= COLUMNS_MAX)
    return `${indent}/** ${only} */\n`;
  return `${indent}/**\n${lines.map((line) => `${indent} * ${line}`.trimEnd()).join('\n')}\n${indent} */\n`;
}

/** @param {protobuf.Field} field */
function typeOf(field) {
  const kind = kindOf(field);
  const names = { bytes: 'Uint8Array', frame: 'Buffer | null', message: field.type };
  const one = names[/** @type {keyof typeof names} */ (kind)] ?? kind;
  if (field.repeated) return `readonly ${one}[]`;
  return kind === 'message' ? `${one} | null` : one;
}

/** @param {protobuf.Type} message */
function declaration(message) {
  const head = comment(message.comment, '');
  if (message.fieldsArray.length === 0) return `${head}export type ${message.name} = Record<never, never>;\n`;
  const fields = message.fieldsArray
    .filter((field) => kindOf(field) !== 'stored')
    .map((field) => {
      const suffix = OPTIONAL.has(`${message.name}.${field.name}`) ? '?' : '';
      return `${comment(field.comment, '  ')}  readonly ${field.name}${suffix}: ${typeOf(field)};\n`;
    });
  return `${head}export interface ${message.name} {\n${fields.join('')}}\n`;
}

/** @param {protobuf.Enum} list */
function constants(list) {
  if (list.name === 'RequestType') return requestTypes(list);
  const values = Object.entries(list.values).map(
    ([name, value]) => `${comment(list.comments[name], '')}export const ${name} = ${value};\n`,
  );
  return `// ${list.name}\n\n${values.join('')}`;
}

/**
 * Request types are looked up by name, so they are one object.
 * @param {protobuf.Enum} list
 */
function requestTypes(list) {
  const members = Object.entries(list.values)
    .filter(([, value]) => value > 0)
    .map(([name, value]) => `  ${name.replace('REQUEST_TYPE_', '')}: ${value},\n`);
  return `${comment(list.comment, '')}export const REQUEST_TYPES = {\n${members.join('')}} as const;\n`;
}

/**
 * A row of the table of error codes. Its values come from the start of the code's comment.
 * @param {string} name
 */
function errorRow(name) {
  const [, status, retryable, text = ''] =
    /^([A-Z_]+)(, retryable)?\.\s+(.*)$/s.exec(errorCodes.comments[name] ?? '') ?? [];
  if (status === undefined) throw new Error(`The comment of ${name} must begin with a gRPC status.`);
  const head = comment(text.startsWith('A deprecated ') ? `@deprecated ${text}` : text, '  ');
  return `${head}  ${name.replace('ERROR_CODE_', '')}: ['${status}', ${retryable !== undefined}],\n`;
}

/** @param {protobuf.Method} method */
const typesOf = ({ name, requestType, responseType }) =>
  BYTES.has(name)
    ? 'Buffer, Buffer'
    : `${requestType}, ${BYTES_ANSWERED.has(name) ? 'Buffer' : responseType}`;

/** @param {protobuf.Method} method */
function definition({ name, parent }) {
  const make = BYTES.has(name)
    ? 'opaqueMethod'
    : BYTES_ANSWERED.has(name)
      ? 'bytesAnsweredMethod'
      : 'smallMethod';
  return `  ${name}: ${make}(${parent?.name.toUpperCase()}_SERVICE_NAME, '${name}'),\n`;
}

/** @param {protobuf.Service} service */
function serviceOf(service) {
  const { name, methodsArray } = service;
  const members = methodsArray.map(
    (method) =>
      `${comment(method.comment, '  ')}  readonly ${method.name}: MethodDefinition<${typesOf(method)}>;\n`,
  );
  const constant = serviceConstant(name);
  return [
    `/** Fully qualified name of the service, as health checks ask for it. */
export const ${name.toUpperCase()}_SERVICE_NAME = '${PACKAGE}.${name}';
`,
    `${comment(service.comment, '')}export interface ${name}Service extends ServiceDefinition {\n${members.join('')}}\n`,
    `/** Any RPC of ${name}. */\nexport type ${name}Method = ${methodsArray.map((one) => `'${one.name}'`).join(' | ')};\n`,
    `/** For clients, and for \`server.addService\`. */\nexport const ${constant}: ${name}Service = {\n${methodsArray.map(definition).join('')}};\n`,
  ].join('\n');
}

/** @param {string} name */
function serviceConstant(name) {
  return `${name[0]?.toLowerCase()}${name.slice(1)}Service`;
}

/** The calls of all services together. Their names are unique. */
function methodTable() {
  const names = services.map(({ name }) => name);
  return `/** The definition of every RPC, by its name. */
export type Methods = ${names.map((name) => `Pick<${name}Service, ${name}Method>`).join(' & ')};
export type MethodName = keyof Methods;
export const METHODS: Methods = { ${names.map((name) => `...${serviceConstant(name)}`).join(', ')} };\n`;
}

/** Calls with one request and one response that nobody keeps as bytes. */
function smallCalls() {
  const small = services.flatMap(({ methodsArray }) =>
    methodsArray.filter(({ name, responseStream }) => !BYTES.has(name) && !responseStream),
  );
  const members = small.map(
    ({ name, requestType, responseType }) => `  readonly ${name}: [${requestType}, ${responseType}];\n`,
  );
  return `/** Request and response of each call that is neither a stream nor kept as bytes. */
export interface SmallCalls {\n${members.join('')}}\n`;
}

/**
 * How the codec of a message writes a field.
 * @param {protobuf.Field} field
 */
function writing(field) {
  const { id, name, type, repeated } = field;
  const from = `from.${name}`;
  const each = `if (${from}?.length) for (const one of ${from})`;
  switch (kindOf(field)) {
    case 'number':
      if (repeated) return `writer.packedField(${id}, ${from} ?? NONE);`;
      return `writer.${type === 'int64' ? 'int64Field' : 'varintField'}(${id}, ${from} ?? 0);`;
    case 'boolean':
      return `writer.varintField(${id}, ${from} ? 1 : 0);`;
    case 'string':
      return repeated
        ? `${each} stringItem(writer, ${id}, one);`
        : `writer.stringField(${id}, ${from} ?? '');`;
    case 'message':
      return `${repeated ? `${each}` : `if (${from})`} messageField(writer, ${id}, ${repeated ? 'one' : from}, write${type});`;
    case 'bytes':
      return `${repeated ? each : `if (${from}?.length)`} bytesField(writer, ${id}, ${repeated ? 'one' : from});`;
    case 'frame':
      return `if (${from}) bytesField(writer, ${id}, ${from});`;
    default:
      throw new Error(`${field.fullName}: no hot message had such a field before`);
  }
}

/**
 * How the codec of a message reads a field: the tags, and what it does behind them.
 * @param {protobuf.Field} field
 */
function reading(field) {
  const { id, name, type, repeated } = field;
  const [varint, delimited] = [id * 8, id * 8 + 2];
  const signed = type === 'int64';
  const take = (/** @type {number} */ tag, /** @type {string} */ value) =>
    `case ${tag}: ${repeated ? `${name}.push(${value})` : `${name} = ${value}`}; break;`;
  switch (kindOf(field)) {
    case 'stored':
      return `case ${delimited}: {
        const end = reader.delimitedEnd();
        messageStarts.push(reader.position);
        messageEnds.push(end);
        reader.position = end;
        break;
      }`;
    case 'number':
      if (!repeated) return take(varint, signed ? 'reader.int64()' : 'reader.varint()');
      return `case ${delimited}: case ${varint}: reader.repeated(tag & 7, ${name}${signed ? ', true' : ''}); break;`;
    case 'boolean':
      return take(varint, 'reader.varint() !== 0');
    case 'string':
      return take(delimited, 'reader.string()');
    case 'message':
      return take(delimited, `read${type}(innerReader(reader))`);
    default:
      return take(delimited, 'reader.delimited()');
  }
}

/**
 * Declares what a field is read into.
 * @param {protobuf.Field} field
 */
function variable(field) {
  const { name, repeated } = field;
  const kind = kindOf(field);
  if (kind === 'stored') return 'const messageStarts: number[] = [];\n  const messageEnds: number[] = [];';
  const type = typeOf(field);
  if (repeated) return `const ${name}: ${type.replace('readonly ', '')} = [];`;
  return `let ${name}: ${type} = ${{ number: '0', boolean: 'false', string: "''", bytes: 'NO_BYTES' }[kind] ?? 'null'};`;
}

/**
 * Straight-line code for one message: its writer, its reader, and for the response of a call an
 * encoder and a decoder.
 * @param {protobuf.Type} message
 */
function codec(message) {
  const { name, fieldsArray } = message;
  const stored = fieldsArray.filter((field) => kindOf(field) === 'stored');
  const others = fieldsArray.filter((field) => kindOf(field) !== 'stored');
  const decoded = stored.length > 0 ? `Decoded${name}` : name;
  const places = stored.length > 0 ? ['bytes: reader.bytes', 'messageStarts', 'messageEnds'] : [];
  const visible = hot.has(message) || stored.length > 0 ? 'export ' : '';
  const parts = [
    `/** Appends the fields of ${name}${stored.length > 0 ? ', except its messages' : ''}. */
${visible}function write${name}(writer: WireWriter, from: Fields<${name}>): void {
  ${others.map(writing).join('\n  ')}
}
`,
  ];
  if (READ_BY_HAND.has(name)) return parts;
  if (stored.length > 0)
    parts.push(`/** {@link ${name}} as read. */\nexport type ${decoded} = ${name} & StoredMessages;\n`);
  parts.push(`/** Reads ${name}. Throws a RangeError where the bytes are none. */
${visible}function read${name}(reader: WireReader): ${decoded} {
  ${[...others, ...stored].map(variable).join('\n  ')}
  while (!reader.done) {
    const tag = reader.varint();
    switch (tag) {
      ${[...stored, ...others].map(reading).join('\n      ')}
      default: reader.skip(tag & 7);
    }
  }
  return { ${[...others.map((field) => field.name), ...places].join(', ')} };
}
`);
  if (!hot.has(message) || !name.endsWith('Response')) return parts;
  const [parameter, argument] =
    stored.length > 0 ? [', messages: readonly Uint8Array[]', ', messages'] : ['', ''];
  parts.push(`/** The bytes of ${name}${stored.length > 0 ? '. `messages` holds its messages as they are stored: tag, length, bytes' : ''}. */
export const encode${name} = (from: Fields<${name}>${parameter}): Buffer => encode(write${name}, from${argument});

/** Reads ${name}. Throws a RangeError where the bytes are none. */
export const decode${name} = (bytes: Buffer): ${decoded} => read${name}(new WireReader(bytes));
`);
  return parts;
}

/** The hot messages and what they consist of; `Message` has a codec by hand. */
function hotMessages() {
  const found = new Set(hot);
  for (const message of found) {
    for (const field of message?.fieldsArray ?? [])
      if (kindOf(field) === 'message') found.add(/** @type {protobuf.Type} */ (field.resolvedType));
  }
  return messages.filter((message) => found.has(message));
}

const api = [
  `${HEAD}/** The API as the proto files describe it. Messages are plain objects; 64-bit fields are safe integers. */
import type { Buffer } from 'node:buffer';
import type { MethodDefinition, ServiceDefinition } from '@grpc/grpc-js';
import { bytesAnsweredMethod, opaqueMethod, smallMethod } from '../method-definition.ts';
`,
  ...allServices.map((service) => serviceOf(/** @type {protobuf.Service} */ (service))),
  methodTable(),
  smallCalls(),
  ...enums.map((list) => constants(/** @type {protobuf.Enum} */ (list))),
  ...messages.map(declaration),
].join('\n');

const codecs = [
  `${HEAD}/** Codecs of the hot messages: straight-line code, one writer and one reader each. */
import type { Buffer } from 'node:buffer';
import {
  bytesField, encode, type Fields, innerReader, messageField, type StoredMessages, stringItem,
} from '../message-fields.ts';
import { WireReader, type WireWriter } from '../wire.ts';
import type {
  ${hotMessages()
    .map(({ name }) => name)
    .join(',\n  ')},
} from './api.ts';

const NONE: readonly number[] = [];
const NO_BYTES = new Uint8Array(0);
`,
  ...hotMessages().flatMap(codec),
].join('\n');

const codes = `${HEAD}
/** Every code that a node answers, its gRPC status, and whether it is retryable. */
export const CODES = {
${Object.keys(errorCodes.values).slice(1).map(errorRow).join('')}} as const;
`;

const descriptor = `${HEAD}import type { INamespace } from 'protobufjs';

/** The API as a protobufjs descriptor, embedded so that a deployed node needs no .proto file beside it. */
export const DESCRIPTOR: INamespace = JSON.parse(
  ${JSON.stringify(JSON.stringify(root.toJSON()))},
);
`;

const health = createRequire(join(here, '..', '..', 'broker', 'package.json'))('grpc-health-check');
const reflected = [
  ...root.files
    .filter((path) => !path.endsWith('testing.proto'))
    .map((path) => fileDescriptor(relative(protoRoot, path).replaceAll('\\', '/'), path)),
  fileDescriptor('grpc/health/v1/health.proto', health.protoPath),
];
const files = `${HEAD}
/** The FileDescriptorProto of each proto file and of the health service, in base64. */
export const FILE_DESCRIPTORS: readonly string[] = ${JSON.stringify(reflected, null, 2)};
`;

for (const [name, text] of Object.entries({
  'api.ts': api,
  'codecs.ts': codecs,
  'descriptor.ts': descriptor,
  'error-codes.ts': codes,
  'file-descriptors.ts': files,
})) {
  const file = join(target, name);
  if (!process.argv.includes('--check')) writeFileSync(file, text);
  else if (readFileSync(file, 'utf8') !== text) {
    console.error(`${file} is stale: run \`node packages/protocol/scripts/generate.mjs\``);
    process.exitCode = 1;
  }
}
