/** Keeps what the id of a message depends on, because a program might change the message. */
import { Buffer } from 'node:buffer';
import { type DecodedMessage, ID_MARK_HEADER, messageIdOf, TIMER_HEADER } from '@seriatim/protocol';

export type IdContent = Pick<DecodedMessage, 'headers' | 'value'>;
type IdSource = Parameters<typeof messageIdOf>[0];

const NO_CONTENT: IdContent = { headers: [], value: Buffer.alloc(0) };
const SOURCE = Symbol('source of messageId');

/** All messages share these functions, so that they also share one shape in V8. */
const LAZY_ID: PropertyDescriptor = {
  configurable: true,
  get(this: { readonly [SOURCE]: IdSource }): string {
    return messageIdOf(this[SOURCE]);
  },
  set(this: object, value: unknown): void {
    setOwnId(this, value);
  },
};

/** Copies the content of a timer or its replacement. No other id depends on the content. */
export function idContentOf({ headers, value }: IdContent): IdContent {
  if (!headers.some(({ name }) => name === TIMER_HEADER || name === ID_MARK_HEADER)) return NO_CONTENT;
  return {
    headers: headers.map((header) => ({ name: header.name, value: Buffer.from(header.value) })),
    value: Buffer.from(value),
  };
}

/** Adds `messageId` to a plain object. Copies, JSON and strict comparisons don't see it. */
export function withLazyId<Message extends object>(
  message: Message,
  source: IdSource,
): Message & { readonly messageId: string } {
  Object.defineProperty(message, SOURCE, { value: source, configurable: true });
  return Object.defineProperty(message, 'messageId', LAZY_ID) as Message & { readonly messageId: string };
}

/** The source that {@link withLazyId} got for this message. */
export function idSourceOf(message: object): IdSource {
  return Reflect.get(message, SOURCE) as IdSource;
}

/** A JavaScript program may put a `messageId` of its own on a message. */
export function setOwnId(message: object, value: unknown): void {
  const field = { value, configurable: true, enumerable: true, writable: true };
  Object.defineProperty(message, 'messageId', field);
}
