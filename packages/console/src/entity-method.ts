/** Recognises the envelopes of entities in a group's history. Values are in Base64. */
import { textOf } from './bytes.ts';

/** The name of every entity's subscription. */
export const ENTITY_SUBSCRIPTION = 'entity';

/** Enough Base64 for the name of the first field. */
const BEGINNING_LENGTH = 64;

const beginningOf = (value: string): string => textOf(value.slice(0, BEGINNING_LENGTH), true) ?? '';

/** Such as `call deposit` or `send credit`. Undefined: the value is no envelope. */
export function methodOf(value: string): string | undefined {
  // A client can write the fields in any order, so the beginning is not enough.
  try {
    const envelope = JSON.parse(textOf(value) ?? '');
    const [verb, other] = ['call', 'send'].filter((name) => envelope[name] !== undefined);
    const method: unknown = verb && other === undefined && envelope[verb];
    return typeof method === 'string' && /^[A-Za-z]\w{0,63}$/.test(method) ? `${verb} ${method}` : undefined;
  } catch {
    return undefined;
  }
}

/** The history has only the beginning of a long reply. */
export const isRefusalReply = (beginning: string): boolean =>
  /^\s*\{\s*"refusal"\s*:/.test(beginningOf(beginning));
