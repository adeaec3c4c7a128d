/** Writes the Java client's admin calls, their types, and its error codes. */
import { declaration, enumConstants, javadoc, sourceFile } from './java-source.mjs';
import { accessor, camel, parameterType, pascal, setterCall } from './java-values.mjs';
import { retryableCodes, withForever } from './model.mjs';

/** @import { Enum, Field, Message, Method, Model } from './model.mjs' */

const FOLDER = 'src/main/java/seriatim/client';
const ADMIN = 'seriatim.client.admin';
const WIRE = 'seriatim.proto.v1';

/** The class Admin has these calls with typed settings. */
const HAND_WRITTEN = new Set(['DeclareTopic', 'DeclareSubscription', 'AlterTopic', 'AlterSubscription']);
/** These accept what exists without the wanted settings, so the client has neither. */
const LEFT_OUT = new Set(['CreateTopic', 'CreateSubscription']);
/** The class Requests refuses the contradictory options of these calls. */
const CHECKED = new Set(['CancelTimer', 'GetOverview', 'ResetSubscription', 'ResolveGroup', 'StartRepair']);
/** Declaring and altering share these options, so they remember which ones are set. */
const SETTINGS = new Map([
  ['CreateTopicRequest', 'TopicSettings'],
  ['CreateSubscriptionRequest', 'SubscriptionSettings'],
]);
/** The fields that are parameters of a call. By default, those are its topic, name and group. */
const PARAMETERS = new Map(
  Object.entries({
    AddNode: 'id peer_address',
    ControlRepair: 'topic id state',
    DiscardDamagedGroups: 'topic partition entry',
    DrainNode: 'id',
    FindOffset: 'topic partition time',
    GetOverview: '',
    ListSubscriptionActions: 'topic name',
    ListSubscriptions: '',
    ListTimers: 'topic',
    MoveGroups: 'topic to_partition groups',
    PauseSubscription: 'topic name',
    PinGroup: 'topic group partition',
    PreviewRepair: 'topic name cause resolution',
    RecoverCluster: 'lost_nodes',
    RemoveNode: 'id',
    ResetSubscription: 'topic name start',
    ResolveGroup: 'topic name group resolution',
    ResumeSubscription: 'topic name',
    RewindGroup: 'topic name group sequence',
    SetState: 'topic name group state',
    StartRepair: 'topic name cause resolution',
  }),
);
/** These switches begin as true, because a node takes their absence for false. */
const ON_BY_DEFAULT = new Set([
  'ListRoutesRequest.any_partition',
  'ListWaitingGroupsRequest.with_retrying',
  'ResolveGroupRequest.with_retrying',
]);
/** These fields have no setter. */
const HIDDEN = new Set(['ListRoutesRequest.any_partition', 'ListWaitingGroupsRequest.with_retrying']);
/** What a setter does beside setting its field. */
const ALSO = new Map([['ListRoutesRequest.partition', 'wire.setAnyPartition(false);']]);
/** The comments of the options that differ from their fields. */
const OPTION_COMMENTS = new Map(
  Object.entries({
    'ListRoutesRequest.partition': 'Only routes to this partition. The default is all partitions.',
    'ResolveGroupRequest.with_retrying':
      'The group may also be retrying, which is the default. All but RETRY then need `head_sequence`.',
  }),
);
/** All other texts are names. A node would take an empty one for "all", or for "none". */
const FREE_TEXTS = new Set(['after', 'cursor', 'dead_letter_topic', 'prefix', 'why']);
/** Describes the instants whose comment has only their unit. */
const MOMENTS = new Map(
  Object.entries({
    created: 'When it was created',
    due: 'When it is due',
    last: 'When the last one was parked',
    since: 'Since when it waits',
    start_time: 'The start time',
    started: 'When it started',
  }),
);
/** No node sends these codes. */
const CLIENT_CODES = {
  INVALID_ARGUMENT: 'The client has refused an argument or a setting.',
  BUFFER_FULL: "The producer's buffer is full, or too many calls wait for replies.",
  EARLIER_FAILED: 'An earlier send of the group has failed, so this one was not sent.',
  CLOSED: 'The client, the producer or the worker is closed.',
  UNRECOGNIZED: 'A code of a later release. {@link SeriatimException#code} has its text.',
};

/** @param {Model} model @returns {Record<string, string>} */
export function javaFiles(model) {
  const { messages, enums, errors } = model;
  const methods = model.methods.filter(({ name }) => !LEFT_OUT.has(name));
  const calls = methods.filter(({ name }) => !HAND_WRITTEN.has(name));
  const withOptions = calls.filter((call) => optionsOf(call).length > 0);
  const given = nested(withOptions.flatMap(optionsOf), messages);
  const settings = messages.filter(({ name }) => SETTINGS.has(name));
  const results = methods.map(({ response }) => response).filter(({ fields }) => fields.length > 0);
  const returned = nested(
    results.flatMap(({ fields }) => fields),
    messages,
  );
  const types = [
    ['AdminCalls', callsClass(calls)],
    ...withOptions.map((call) => [optionsName(call), optionsClass(call)]),
    ...settings.map((type) => [SETTINGS.get(type.name), settingsClass(type)]),
    ...given.map((type) => [`${type.name}Options`, nestedOptionsClass(type)]),
    ...[...results, ...returned].map((type) => [resultName(type), resultClass(type)]),
    ...enums.map((type) => [type.name, enumType(type)]),
  ];
  return Object.fromEntries([
    ...types.map(([name, body = '']) => [`${FOLDER}/admin/${name}.java`, sourceFile(ADMIN, body)]),
    [`${FOLDER}/ErrorCode.java`, sourceFile('seriatim.client', errorEnum(errors))],
  ]);
}

/**
 * The messages inside these fields, at any depth. The client has its own class for Message.
 * @param {Field[]} fields @param {Message[]} messages @returns {Message[]}
 */
function nested(fields, messages) {
  const direct = messages.filter(
    ({ name }) => name !== 'Message' && fields.some(({ type }) => type === name),
  );
  return [...new Set(direct.flatMap((type) => [type, ...nested(type.fields, messages)]))];
}

/** @param {Method} call */
function parametersOf({ name, request }) {
  const names = (PARAMETERS.get(name) ?? 'topic name group').split(' ');
  return request.fields.filter((field) => names.includes(field.name));
}

/** @param {Method} call */
const optionsOf = (call) => call.request.fields.filter((field) => !parametersOf(call).includes(field));
/** @param {Method} call */
const optionsName = ({ name }) => `${name}Options`;
/** @param {Message} type */
const resultName = ({ name }) => name.replace(/Response$/, 'Result');

/** @param {string} request @param {Field} field */
function mayBeEmpty(request, { name }) {
  // Elsewhere, it only notes who asks.
  if (name === 'who') return request !== 'ListAuditEventsRequest';
  // A producer's timer has no subscription.
  return FREE_TEXTS.has(name) || (name === 'subscription' && request === 'CancelTimerRequest');
}

/** @param {Method[]} calls */
function callsClass(calls) {
  return `${javadoc('The calls of {@link Admin} that follow directly from the protocol.', 0)}
public abstract class AdminCalls {
  final Transport transport;

  AdminCalls(Transport transport) {
    this.transport = transport;
  }

${calls.flatMap(callMethods).join('\n\n')}
}`;
}

/** @param {Method} call @returns {string[]} the method, after its form without options */
function callMethods(call) {
  const { name, service, request, response, streams, repeatable } = call;
  const fields = parametersOf(call);
  const isOfSubscription = service === 'Subscriptions' || name === 'StartRepair' || name === 'PreviewRepair';
  const names = fields.map((field) =>
    field.name === 'name' && isOfSubscription ? 'subscription' : camel(field.name),
  );
  const parameters = fields.map((field, at) => `${parameterType(field)} ${names[at]}`);
  const result = response.fields.length > 0 ? resultName(response) : 'void';
  const head = `public ${streams ? `Stream<${result}>` : result} ${camel(name)}`;
  const hasOptions = optionsOf(call).length > 0;
  // In a subscription, the empty group stands for the messages without a group. Those can't
  // be cancelled.
  const isUngrouped = (/** @type {Field} */ field) =>
    isOfSubscription && field.name === 'group' && name !== 'CancelMessages';

  const sent = `transport.call(method, request.build(), ${repeatable})`;
  const last = result === 'void' ? `${sent};` : `return new ${result}(${sent});`;
  const body = [
    hasOptions ? 'var request = options.toWire();' : `var request = ${WIRE}.${request.name}.newBuilder();`,
    ...fields.map((field, at) => `request.${setterCall(field, names[at] ?? '', isUngrouped(field))};`),
    ...(CHECKED.has(name) ? ['Requests.check(request);'] : []),
    `var method = ${service}Grpc.get${name}Method();`,
    streams ? `return transport.stream(method, request.build()).map(${result}::new);` : last,
  ];
  const comment = `${call.comment || sentence(name)}${streams ? ' Close the stream when you are done.' : ''}`;
  if (!hasOptions) return [method(comment, head, parameters, body)];

  const forward = `${camel(name)}(${[...names, 'options'].join(', ')});`;
  const defaults = [
    `var options = new ${optionsName(call)}();`,
    result === 'void' ? forward : `return ${forward}`,
  ];
  return [
    method(comment, head, parameters, defaults),
    method(comment, head, [...parameters, `${optionsName(call)} options`], body),
  ];
}

/** @param {Method} call */
function optionsClass(call) {
  const comment = `The optional values of {@link Admin#${camel(call.name)}}. Each has a default.`;
  return fluentClass(optionsName(call), comment, call.request.name, optionsOf(call));
}

/** @param {Message} type */
function settingsClass({ name, fields }) {
  const what = name.replace(/^Create|Request$/g, '');
  const comment = `The settings of a ${what.toLowerCase()}, as for {@link Admin#create${what}}. Each has a default.`;
  const settings = fields.filter((field) => field.name !== 'topic' && field.name !== 'name');
  return fluentClass(`${what}Settings`, comment, name, settings);
}

/** @param {Message} type */
function nestedOptionsClass({ name, comment, fields }) {
  return fluentClass(`${name}Options`, comment || sentence(name), name, fields);
}

/** @param {string} name @param {string} comment @param {string} wireName @param {Field[]} fields */
function fluentClass(name, comment, wireName, fields) {
  const remembers = SETTINGS.has(wireName);
  const builder = `${WIRE}.${wireName}.Builder`;
  const keyOf = (/** @type {Field} */ field) => `${wireName}.${field.name}`;
  const setters = fields
    .filter((field) => !HIDDEN.has(keyOf(field)))
    .map((field) =>
      method(
        OPTION_COMMENTS.get(keyOf(field)) ?? optionComment(field, mayBeEmpty(wireName, field)),
        `public ${name} ${camel(field.name)}`,
        [`${parameterType(field)} value`],
        [
          ...(field.repeated ? [`wire.clear${pascal(field.protoName)}();`] : []),
          `wire.${setterCall(field, 'value', mayBeEmpty(wireName, field))};`,
          ...[ALSO.get(keyOf(field)) ?? []].flat(),
          ...(remembers ? [`changed.add("${field.protoName}");`] : []),
          'return this;',
        ],
      ),
    );
  const defaults = [
    `wire = ${WIRE}.${wireName}.newBuilder();`,
    ...fields
      .filter((field) => ON_BY_DEFAULT.has(keyOf(field)))
      .map((field) => `wire.set${pascal(field.name)}(true);`),
  ];
  const members = [
    `${remembers ? '  final Set<String> changed = new LinkedHashSet<>();\n' : ''}  private final ${builder} wire;`,
    method('Begins with the defaults.', `public ${name}`, [], defaults),
    ...setters,
    `  ${builder} toWire() {\n    return wire.clone();\n  }`,
  ];
  return `${javadoc(comment, 0)}\npublic final class ${name} {\n${members.join('\n\n')}\n}`;
}

/** A class and no record, so that a new field breaks no program. @param {Message} type */
function resultClass(type) {
  const name = resultName(type);
  const call = type.name.replace(/Response$/, '').replace(/^Declare/, 'Create');
  const comment =
    type.comment || (name === type.name ? sentence(name) : `The result of {@link Admin#${camel(call)}}.`);
  const getters = type.fields.map((field) => {
    const { returns, value } = accessor(field);
    return method(fieldComment(field), `public ${returns} ${camel(field.name)}`, [], [`return ${value};`]);
  });
  return `${javadoc(comment, 0)}
public final class ${name} {
  private final ${WIRE}.${type.name} wire;

${declaration(name, [`${WIRE}.${type.name} wire`])}
    this.wire = wire;
  }

${getters.join('\n\n')}

  @Override
  public boolean equals(Object other) {
    return other instanceof ${name} that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("${name}", wire);
  }
}`;
}

/** @param {Enum} type */
function enumType({ name, comment, values }) {
  const constants = values.map((value) => ({
    text: `${value.name}(${value.number})`,
    comment: value.comment || sentence(value.name.toLowerCase()),
  }));
  const unknown = { text: 'UNRECOGNIZED(-1)', comment: 'A value of a later release.' };
  return `${javadoc(comment || sentence(name), 0)}
public enum ${name} {
${enumConstants([...constants, unknown])}

  private final int number;

  ${name}(int number) {
    this.number = number;
  }

  int toWire() {
    WireValues.require(this != UNRECOGNIZED, "UNRECOGNIZED is no value to send");
    return number;
  }

  static ${name} of(int number) {
    for (${name} value : values()) {
      if (value.number == number) {
        return value;
      }
    }
    return UNRECOGNIZED;
  }
}`;
}

/** @param {Model['errors']} errors */
function errorEnum(errors) {
  const retryable = retryableCodes(errors);
  const constants = [
    ...errors,
    ...Object.entries(CLIENT_CODES).map(([code, comment]) => ({ code, comment })),
  ].map(({ code, comment }) => ({ text: `${code}(${retryable.includes(code)})`, comment }));
  return `/** The codes of {@link SeriatimException}. A code never changes its meaning. */
public enum ErrorCode {
${enumConstants(constants)}

  private static final Map<String, ErrorCode> BY_NAME = new HashMap<>();

  static {
    for (ErrorCode code : values()) {
      BY_NAME.put(code.name(), code);
    }
  }

  private final boolean retryable;

  ErrorCode(boolean retryable) {
    this.retryable = retryable;
  }

  /** Returns the code with this name, or {@link #UNRECOGNIZED}. */
  public static ErrorCode of(String name) {
    return BY_NAME.getOrDefault(name, UNRECOGNIZED);
  }

  /** Tells whether the same request may succeed after a pause. */
  public boolean isRetryable() {
    return retryable;
  }
}`;
}

/**
 * @param {string} comment
 * @param {string} head
 * @param {string[]} parameters
 * @param {string[]} body
 */
function method(comment, head, parameters, body) {
  const statements = body.map((statement) => `    ${statement}`);
  return [javadoc(comment, 2), declaration(head, parameters), ...statements, '  }'].join('\n');
}

/**
 * A name can't be empty, so its comment speaks of the unset option.
 * @param {Field} field @param {boolean} isFree
 */
function optionComment(field, isFree) {
  const comment = fieldComment(field);
  if (field.kind !== 'string' || isFree) return comment;
  return comment.replaceAll(/\bEmpty\b/g, 'Unset').replaceAll(/\bempty(?=:)/g, 'unset');
}

/** Leaves out the units that Duration and Instant replace. @param {Field} field */
function fieldComment({ name, kind, comment }) {
  let text = comment.replaceAll(/\s+/g, ' ');
  if (kind === 'instant')
    text = text
      .replace(/^Milliseconds since 1970-01-01 UTC/, MOMENTS.get(name) ?? 'The time')
      .replace(/[,;]? (in )?milliseconds since 1970-01-01 UTC|, in the same unit/, '')
      .replace(/^0\b/, 'Empty')
      .replace(/\b0\b/, 'empty');
  if (kind === 'duration')
    text = withForever(text, '{@link Admin#FOREVER}')
      .replace(/Milliseconds(?= (after|without|between|for))/, 'The time')
      .replace(/([Mm]illiseconds), ([\d,]+ to [\d,]+)/, '$2 ms')
      .replace(/^Milliseconds(?=[;.])/, sentence(name).slice(0, -1))
      .replace(/, milliseconds/, '')
      .replace(/(up to [\d,]*\d|0: [\d,]*000)/g, '$1 ms');
  if (parameterType({ name, kind, repeated: false, type: '' }) === 'boolean')
    text = text.replace(/^1:/, 'True:').replace(/\. 0:/, '. False:');
  return text || `${MOMENTS.get(name) ?? sentence(name).slice(0, -1)}.`;
}

/** Gives "The node info." for NodeInfo and node_info. @param {string} name */
const sentence = (name) => `The ${name.replaceAll(/\B(?=[A-Z])|_/g, ' ').toLowerCase()}.`;
