import {
  type DecodedFetchResponse,
  decodeMessage,
  FETCH_FROM_AFTER_SEQUENCE,
  FETCH_FROM_LAST_MESSAGES,
  type FetchRequest,
  messageIdOf,
  parsePosition,
  positionText,
  type ReadPosition,
} from '@seriatim/protocol';
import { eventBlock, valueField } from '@seriatim/protocol/event-stream';
import { invalid, quoted } from './http-refusal.ts';

/** Where a stream continues. After its first response, that is always a position. */
type Place =
  | { readonly type: 'after'; readonly position: ReadPosition }
  | { readonly type: 'last'; readonly messages: number }
  /** The reader's text is no position. The stream begins with a reset. */
  | { readonly type: 'unreadable' };

type FetchStart = Pick<
  FetchRequest,
  'from' | 'routeEpoch' | 'afterSequence' | 'lastMessages' | 'notices' | 'position'
>;

const BEGINNING: ReadPosition = { routeEpoch: 0, passed: 0 };
/** The id of a group's message does not depend on its place. */
const ANY_PLACE = { partition: 0, offset: 0 };

/** How far an event stream is. It turns the responses of Fetch into server-sent events. */
export class EventCursor {
  #place: Place;
  readonly #topic: string;
  readonly #hasMessageIds: boolean;
  readonly #hasNotices: boolean;

  /** `header` is the request's Last-Event-ID, or empty. Throws INVALID_REQUEST. */
  constructor(topic: string, parameters: ReadonlyMap<string, string>, header: string) {
    this.#topic = topic;
    this.#hasMessageIds = isTrue(parameters, 'messageIds');
    this.#hasNotices = isTrue(parameters, 'notices');
    this.#place = lastOf(parameters) ?? this.#placeAfter('after', parameters.get('after') ?? '0');
    // An EventSource connects again with its first URL. Some polyfills add the id to that.
    const inQuery = parameters.get('lastEventId') ?? '';
    if (header !== '') this.#place = this.#placeAfter('Last-Event-ID', header);
    else if (inQuery !== '') this.#place = this.#placeAfter('lastEventId', inQuery);
  }

  /** The fields of a request that continues here. */
  start(): FetchStart {
    const [place, notices] = [this.#place, this.#hasNotices];
    const start = {
      from: FETCH_FROM_AFTER_SEQUENCE,
      routeEpoch: 0,
      afterSequence: 0,
      lastMessages: 0,
      notices,
      position: '',
    } as const;
    switch (place.type) {
      case 'unreadable':
        return start;
      case 'last':
        return { ...start, from: FETCH_FROM_LAST_MESSAGES, lastMessages: place.messages };
      case 'after':
        if (notices) return { ...start, position: positionText(place.position) };
        return { ...start, routeEpoch: place.position.routeEpoch, afterSequence: place.position.passed };
    }
  }

  /** Moves past a response, and returns its events. */
  pass(response: DecodedFetchResponse): string {
    const { bytes, messageEnds, messageStarts, runLengths, runRouteEpochs, runSequences } = response;
    let events = this.#hasNotices ? this.#passNotice(response) : this.#passGap(response);
    let index = 0;
    for (const [run, length] of runLengths.entries()) {
      const routeEpoch = runRouteEpochs[run] ?? 0;
      const timestamp = response.runTimestampsMs[run] ?? 0;
      const proof = this.#hasNotices ? { timestamp, history: response.history } : {};
      for (let at = 0; at < length; at++, index++) {
        const sequence = (runSequences[run] ?? 0) + at;
        const content = decodeMessage(bytes, messageStarts[index] ?? 0, messageEnds[index] ?? 0);
        const messageId = this.#hasMessageIds
          ? messageIdOf({ ...content, ...ANY_PLACE, topic: this.#topic, sequence, routeEpoch, timestamp })
          : undefined;
        const data = { sequence, routeEpoch, timestamp, messageId, ...valueField(content.value) };
        events += eventBlock('message', this.#moveTo({ routeEpoch, passed: sequence, ...proof }), data);
      }
    }
    return events;
  }

  /** Empty for a response with messages, which has no position of its own. */
  #passNotice(response: DecodedFetchResponse): string {
    const { removedMessages, resetReason } = response;
    const position = parsePosition(response.position ?? '');
    if (position === null) return '';
    const reason = this.#place.type === 'unreadable' ? 'replaced' : resetReason;
    const id = this.#moveTo(position);
    if (reason) return eventBlock('reset', id, { reason });
    return removedMessages > 0 ? eventBlock('gap', id, { removedMessages }) : eventBlock('position', id, {});
  }

  /** What comes before the messages of a response, in a stream without notices. */
  #passGap(response: DecodedFetchResponse): string {
    const { removedMessages } = response;
    const before = positionBefore(response);
    if (removedMessages > 0)
      return eventBlock('gap', before === null ? null : this.#moveTo(before), { removedMessages });
    // An id without data is no event. But with it, a browser that loses the stream misses nothing.
    return this.#place.type === 'last' ? `id: ${this.#moveTo(before ?? BEGINNING)}\n\n` : '';
  }

  /** Returns the event's id. */
  #moveTo(position: ReadPosition): string {
    this.#place = { type: 'after', position };
    return positionText(position);
  }

  #placeAfter(name: string, text: string): Place {
    const position = parsePosition(text.includes(':') ? text : `0:${text}`);
    if (position !== null && position.partition === undefined) return { type: 'after', position };
    if (this.#hasNotices) return { type: 'unreadable' };
    throw invalid(
      `${name} is ${quoted(text)}; give the id of an event, which is EPOCH:SEQUENCE, or a sequence`,
    );
  }
}

function lastOf(parameters: ReadonlyMap<string, string>): Place | null {
  const last = parameters.get('last');
  if (last === undefined) return null;
  if (parameters.has('after')) throw invalid('give after or last, not both');
  if (!/^\d{1,15}$/.test(last)) throw invalid(`last is ${quoted(last)}; give a number of messages, from 0`);
  return { type: 'last', messages: Number(last) };
}

function isTrue(parameters: ReadonlyMap<string, string>, name: string): boolean {
  const given = parameters.get(name) ?? 'false';
  if (given === 'true' || given === 'false') return given === 'true';
  throw invalid(`${name} is ${quoted(given)}; give true or false`);
}

/** Null: the response does not say. */
function positionBefore(response: DecodedFetchResponse): ReadPosition | null {
  const { passedSequence, routeEpoch, runRouteEpochs, runSequences } = response;
  const [first] = runSequences;
  if (first !== undefined) return { routeEpoch: runRouteEpochs[0] ?? 0, passed: first - 1 };
  return passedSequence === 0 ? null : { routeEpoch, passed: passedSequence };
}
