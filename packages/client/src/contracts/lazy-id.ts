/** Keeps what the id of a message depends on, because a program might change the message. */
import { Buffer } from 'node:buffer';
import { type DecodedMessage, ID_MARK_HEADER, messageIdOf, TIMER_HEADER } from '@seriatim/protocol';

export type IdContent = Pick<DecodedMessage, 'headers' | 'value'>;
type IdSource = Parameters<typeof messageIdOf>[0];

const NO_CONTENT: IdContent = { headers: [], value: Buffer.alloc(0) };

/** Lets a subclass add its private fields to an existing object, which keeps its prototype. */
class Existing {
  constructor(object: object) {
    // biome-ignore lint/correctness/noConstructorReturn: the result becomes the subclass's `this`
    return object;
  }
}

/** A private field costs almost nothing. A hidden property takes as long as decoding a message. */
class WithSource extends Existing {
  readonly #source: IdSource;

  constructor(message: object, source: IdSource) {
    super(message);
    this.#source = source;
  }

  static sourceOf(message: IdSource): IdSource {
    return #source in message ? message.#source : message;
  }
}

/** All messages share these functions, so that they also share one shape in V8. */
const LAZY_ID: PropertyDescriptor = {
  configurable: true,
  get(this: IdSource): string {
    return messageIdOf(idSourceOf(this));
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
  // The id of a timer depends on the bytes of its value, which a typed message's proxy lacks.
  const id = source.headers.length === 0 ? LAZY_ID : idBoundTo(source);
  Object.defineProperty(new WithSource(message, source), 'messageId', id);
  return message as Message & { readonly messageId: string };
}

function idBoundTo(source: IdSource): PropertyDescriptor {
  return { ...LAZY_ID, get: () => messageIdOf(source) };
}

/** The source that {@link withLazyId} got for this message. A proxy has only its own fields. */
export function idSourceOf(message: IdSource): IdSource {
  return WithSource.sourceOf(message);
}

/** A JavaScript program may put a `messageId` of its own on a message. */
export function setOwnId(message: object, value: unknown): void {
  const field = { value, configurable: true, enumerable: true, writable: true };
  Object.defineProperty(message, 'messageId', field);
}
