/** The Java types of the protocol's fields, and the expressions that convert them. */

/** @import { Field } from './model.mjs' */
/** @typedef {Pick<Field, 'name' | 'kind' | 'type' | 'repeated'>} Typed */

/** The protocol has these switches as numbers. */
const SWITCHES = new Set(['auto_balance', 'hold_timers', 'compress']);
/** The node may leave these messages out. */
const OPTIONAL = new Set(['blocked_by', 'memory', 'steps', 'stuck_send']);
const SIMPLE_TYPES = new Map(
  Object.entries({
    string: 'String',
    bytes: 'byte[]',
    bool: 'boolean',
    duration: 'Duration',
    instant: 'Instant',
  }),
);

/** @param {string} name */
export const pascal = (name) => name.replaceAll(/(?:^|_)(.)/g, (_, letter) => letter.toUpperCase());
/** @param {string} name */
export const camel = (name) => pascal(name).replace(/^./, (letter) => letter.toLowerCase());

/** @param {Typed} field */
export function parameterType(field) {
  const isOptions = field.kind === 'message' && field.type !== 'Message';
  return isOptions ? `${field.type}Options` : javaType(field);
}

/**
 * The call of the protobuf builder that takes this variable.
 * @param {Field} field
 * @param {string} value
 * @param {boolean} mayBeEmpty whether a text may be empty
 */
export function setterCall(field, value, mayBeEmpty) {
  const name = pascal(field.protoName);
  const text = mayBeEmpty ? 'text' : 'name';
  if (field.repeated)
    return `addAll${name}(WireValues.list(${value}, WireValues::${field.kind === 'string' ? text : 'number'}))`;
  if (field.kind === 'string') return `set${name}(WireValues.${text}(${value}))`;
  if (field.kind === 'enum') return `set${name}Value(${value}.toWire())`;
  return `set${name}(${toWire(field, value)})`;
}

/** The type and the expression that read a field of `wire`. @param {Field} field */
export function accessor(field) {
  const name = pascal(field.protoName);
  const type = javaType(field);
  const get = `wire.get${name}()`;
  if (field.repeated) {
    const list = `wire.get${name}List()`;
    const value =
      field.kind === 'message' ? `WireValues.list(${list}, ${field.type}::new)` : `List.copyOf(${list})`;
    return { returns: type, value };
  }
  if (field.kind === 'instant') return { returns: 'Optional<Instant>', value: `WireValues.instant(${get})` };
  if (field.kind === 'message' && OPTIONAL.has(field.name))
    return {
      returns: `Optional<${type}>`,
      value: `WireValues.optional(wire.has${name}(), ${get}, ${type}::new)`,
    };
  return { returns: type, value: fromWire(field, get) };
}

/** @param {Typed} field @returns {string} */
function javaType({ name, kind, type, repeated }) {
  if (repeated) {
    const item = javaType({ name, kind, type, repeated: false });
    return `List<${{ int: 'Integer', long: 'Long' }[item] ?? item}>`;
  }
  if (SWITCHES.has(name)) return 'boolean';
  if (kind === 'number') return type.endsWith('64') ? 'long' : 'int';
  return SIMPLE_TYPES.get(kind) ?? type;
}

/** @param {Field} field @param {string} value */
function toWire({ name, kind, type }, value) {
  if (SWITCHES.has(name)) return `${value} ? 1 : 0`;
  if (kind === 'number') return `WireValues.number(${value})`;
  if (kind === 'bytes') return `ByteString.copyFrom(${value})`;
  if (kind === 'instant') return `WireValues.millis(${value})`;
  if (kind === 'duration' && name.startsWith('retention')) return `WireValues.retentionMillis(${value})`;
  if (name === 'retry_for') return `WireValues.millisOrForever(${value})`;
  if (kind === 'duration') return `WireValues.${type.endsWith('64') ? 'millis' : 'intMillis'}(${value})`;
  if (kind === 'message') return type === 'Message' ? `WireValues.message(${value})` : `${value}.toWire()`;
  return value;
}

/** @param {Field} field @param {string} get */
function fromWire({ name, kind, type }, get) {
  if (SWITCHES.has(name)) return `${get} != 0`;
  if (kind === 'bytes') return `${get}.toByteArray()`;
  if (kind === 'duration') return `Duration.ofMillis(${get})`;
  if (kind === 'enum') return `${type}.of(${get.replace('()', 'Value()')})`;
  return kind === 'message' ? `new ${type}(${get})` : get;
}
