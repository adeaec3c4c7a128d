import type { IncomingMessage, ServerResponse } from 'node:http';
import { eventBlock } from '@seriatim/protocol/event-stream';
import { type ClusterConnection, sharedCluster } from '../connection/cluster-connection.ts';
import {
  accepting,
  callback,
  fields,
  hasMethods,
  invalidArgument,
  optional,
  orDigits,
  wholeNumber,
} from '../contracts/arguments.ts';
import { type SeriatimError, toSeriatimError } from '../contracts/error.ts';
import type { Identified, StoredMessage } from '../contracts/record.ts';
import { nameText } from '../contracts/request-checks.ts';
import { Reader } from '../reader/reader.ts';
import { errorReporter } from './error-reporter.ts';
import { EventResponse } from './event-response.ts';
import { GroupEvents } from './group-events.ts';

/** What {@link serveEvents} sends. */
export interface ServeEventsOptions {
  /** Your `Cluster`. It needs the `read` right. */
  readonly cluster: ClusterConnection;
  readonly topic: string;
  /** It must not be empty. Check first that the visitor may see this group. */
  readonly group: string;
  /**
   * A visitor without a position begins after this one. It takes precedence over `last`.
   * @defaultValue none
   */
  readonly after?: string | undefined;
  /**
   * A visitor without a position begins with at most so many of the newest messages. This does not
   * hide the older ones: a visitor can name any position, and gets all of them after a reset.
   * @defaultValue all messages
   */
  readonly last?: number | undefined;
  /**
   * Gives the data of a message's event, or a promise of it. The visitor gets it as JSON. With
   * `undefined` or `null`, the message is left out. A bigint becomes a JSON number with all its
   * digits. If `data` throws, or JSON would change its result, such as a Map or NaN, the visitor
   * gets the event `skipped` with the message's `sequence`, and the stream goes on.
   * @defaultValue `sequence`, `routeEpoch`, `timestamp`, and `value` or `valueBase64`
   */
  readonly data?: ((message: Identified<StoredMessage>) => unknown) | undefined;
  /**
   * Called with the error that has ended a stream. The visitor gets neither its code nor its text.
   *
   * It also gets INVALID_MESSAGE for each skipped message, with `topic`, `group` and `sequence` in
   * `details`. If you end the response at once, the browser asks for that message again.
   * @defaultValue a warning of the process, at most once a minute for each code
   */
  readonly onError?: ((error: SeriatimError) => unknown) | undefined;
}

const FAILURE = { code: 'INTERNAL', message: 'the events are not available', outcome: 'not-applied' };

const REQUEST = accepting('a request of node:http', (value) => hasMethods(value, 'on') && 'headers' in value);
const RESPONSE = accepting('a response of node:http', (value) =>
  hasMethods(value, 'writeHead', 'write', 'on'),
);
/** For values that can come from a visitor. A wrong one ends only that visitor's stream. */
const checkedLater = <T>(value: unknown): T => value as T;
const OPTIONS = fields<ServeEventsOptions>({
  cluster: sharedCluster,
  topic: checkedLater,
  group: checkedLater,
  after: checkedLater,
  last: checkedLater,
  data: optional(callback()),
  onError: optional(callback()),
});

/**
 * Answers a request of `node:http` or Express with a group's messages, as server-sent events. The
 * events are those of the node's HTTP route, and `skipped`.
 *
 * The stream continues after the header `Last-Event-ID`, or else the query parameter `lastEventId`.
 * If that position is malformed or stops being valid, the visitor gets the event `reset`, and then
 * all stored messages. A visitor who takes no data for a minute is disconnected.
 *
 * Resolves when the visitor has left, or you have ended the response. A failure, or a wrong
 * `topic`, `group`, `after` or `last`, ends the stream and goes to `onError`. Only a wrong type of
 * another argument rejects, with INVALID_ARGUMENT.
 *
 * @example
 * ```ts
 * import { createServer } from 'node:http';
 * import { serveEvents } from 'seriatim';
 *
 * createServer((request, response) => {
 *   void serveEvents(request, response, { cluster, topic: 'chat', group: 'general', last: 50 });
 * }).listen(8080);
 * ```
 */
export async function serveEvents(
  request: IncomingMessage,
  response: ServerResponse,
  options: ServeEventsOptions,
): Promise<void> {
  REQUEST(request, 'request');
  RESPONSE(response, 'response');
  const { cluster, topic, group, after, last, data, onError } = OPTIONS(options, 'options');
  const events = new EventResponse(request, response);
  if (!events.isOpen) return;
  const report = errorReporter('serveEvents', onError);
  try {
    // Checked first, because a visitor's malformed position gets its reset before the read begins.
    if (nameText(group, 'group') === '') throw invalidArgument('group', 'it is empty');
    await new GroupEvents(new Reader({ cluster }), events, (error) => void report(error), data).serve({
      topic,
      group,
      after: lastEventIdOf(request) || optional(nameText)(after, 'after') || undefined,
      last: optional(orDigits(wholeNumber()))(last, 'last'),
    });
  } catch (error) {
    if (!events.isOpen) return;
    const written = events.write(eventBlock('error', null, { error: FAILURE }));
    void report(toSeriatimError(error));
    await written;
  } finally {
    events.end();
  }
}

/** The header wins, because an EventSource connects again with its first URL. */
function lastEventIdOf({ headers, url = '' }: IncomingMessage): string | null {
  const query = new URLSearchParams(/\?.*/.exec(url)?.[0]);
  return headers['last-event-id']?.toString() || query.get('lastEventId');
}
