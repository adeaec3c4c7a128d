import { isUtf8 } from 'node:buffer';
import {
  type DecodedFetchResponse,
  decodeMessage,
  FETCH_FROM_AFTER_SEQUENCE,
  FETCH_FROM_LAST_MESSAGES,
  type FetchRequest,
  messageIdOf,
} from '@seriatim/protocol';
import { invalid, quoted } from './http-refusal.ts';

/** A place in a group, after the message with this sequence. Epoch 0: the epoch is not known. */
interface Position {
  readonly routeEpoch: number;
  readonly sequence: number;
}

const BEGINNING: Position = { routeEpoch: 0, sequence: 0 };
/** The id of a group's message does not depend on its place. */
const ANY_PLACE = { partition: 0, offset: 0 };

/** How far an event stream is. It turns the responses of Fetch into server-sent events. */
export class EventCursor {
  /** `last` counts from the group's end, so it holds only until the first response. */
  #place: Position | { readonly last: number };
  readonly #topic: string;
  readonly #hasMessageIds: boolean;

  /** Throws INVALID_REQUEST. */
  constructor(topic: string, parameters: ReadonlyMap<string, string>, lastEventId: string) {
    this.#topic = topic;
    this.#hasMessageIds = wantsMessageIds(parameters);
    this.#place = startOf(parameters);
    // An EventSource connects again with its first URL.
    if (lastEventId !== '') this.#place = positionOf('Last-Event-ID', lastEventId);
  }

  /** The fields of a request that continues here. */
  get start(): Pick<FetchRequest, 'from' | 'routeEpoch' | 'afterSequence' | 'lastMessages'> {
    const place = this.#place;
    if ('last' in place)
      return { from: FETCH_FROM_LAST_MESSAGES, routeEpoch: 0, afterSequence: 0, lastMessages: place.last };
    const { routeEpoch, sequence: afterSequence } = place;
    return { from: FETCH_FROM_AFTER_SEQUENCE, routeEpoch, afterSequence, lastMessages: 0 };
  }

  /** Moves past a response, and returns its events. */
  pass(response: DecodedFetchResponse): string {
    const { bytes, messageEnds, messageStarts, runLengths, runRouteEpochs, runSequences } = response;
    let events = this.#passGap(response);
    let index = 0;
    for (const [run, length] of runLengths.entries()) {
      const routeEpoch = runRouteEpochs[run] ?? 0;
      const timestamp = response.runTimestampsMs[run] ?? 0;
      for (let at = 0; at < length; at++, index++) {
        const sequence = (runSequences[run] ?? 0) + at;
        const content = decodeMessage(bytes, messageStarts[index] ?? 0, messageEnds[index] ?? 0);
        const messageId = this.#hasMessageIds
          ? messageIdOf({ ...content, ...ANY_PLACE, topic: this.#topic, sequence, routeEpoch, timestamp })
          : undefined;
        const data = oneLine({ sequence, routeEpoch, timestamp, messageId, ...valueField(content.value) });
        events += `${this.#moveTo({ routeEpoch, sequence })}data: ${data}\n\n`;
      }
    }
    return events;
  }

  /** What comes before the messages of a response. */
  #passGap(response: DecodedFetchResponse): string {
    const { removedMessages } = response;
    const before = positionBefore(response);
    if (removedMessages > 0) {
      const id = before === null ? '' : this.#moveTo(before);
      return `event: gap\n${id}data: ${oneLine({ removedMessages })}\n\n`;
    }
    // An id without data is no event. But with it, a reader that loses the stream misses nothing.
    return 'last' in this.#place ? `${this.#moveTo(before ?? BEGINNING)}\n` : '';
  }

  /** Returns the line with the event's id. */
  #moveTo(position: Position): string {
    this.#place = position;
    return `id: ${position.routeEpoch}:${position.sequence}\n`;
  }
}

function startOf(parameters: ReadonlyMap<string, string>): Position | { readonly last: number } {
  const [after, last] = [parameters.get('after'), parameters.get('last')];
  if (last === undefined) return after === undefined ? BEGINNING : positionOf('after', after);
  if (after !== undefined) throw invalid('give after or last, not both');
  if (!/^\d{1,15}$/.test(last)) throw invalid(`last is ${quoted(last)}; give a number of messages, from 0`);
  return { last: Number(last) };
}

function wantsMessageIds(parameters: ReadonlyMap<string, string>): boolean {
  const given = parameters.get('messageIds') ?? 'false';
  if (given === 'true' || given === 'false') return given === 'true';
  throw invalid(`messageIds is ${quoted(given)}; give true or false`);
}

function positionOf(name: string, text: string): Position {
  const [, epoch = '0', sequence] = /^(?:(\d{1,15}):)?(\d{1,15})$/.exec(text) ?? [];
  if (sequence !== undefined) return { routeEpoch: Number(epoch), sequence: Number(sequence) };
  throw invalid(
    `${name} is ${quoted(text)}; give the id of an event, which is EPOCH:SEQUENCE, or a sequence`,
  );
}

/** Null: the response does not say. */
function positionBefore(response: DecodedFetchResponse): Position | null {
  const { passedSequence, routeEpoch, runRouteEpochs, runSequences } = response;
  const [first] = runSequences;
  if (first !== undefined) return { routeEpoch: runRouteEpochs[0] ?? 0, sequence: first - 1 };
  return passedSequence === 0 ? null : { routeEpoch, sequence: passedSequence };
}

const valueField = (value: Buffer): object =>
  isUtf8(value) ? { value: value.toString() } : { valueBase64: value.toString('base64') };

/** JSON escapes CR and LF. Some readers also split lines at these three characters. */
const oneLine = (data: object): string =>
  JSON.stringify(data).replace(
    /[\u0085\u2028\u2029]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
