/** The route that cancels a group's messages. */
import type { CancelMessagesRequest } from '@seriatim/protocol';
import type { ConfirmWaiting } from '../contracts/confirm-waiting.ts';
import { httpAttempt } from './attempt-header.ts';
import { refuseCrossSite } from './http-body.ts';
import { REQUEST_MILLISECONDS, sendJson } from './http-messages.ts';
import { invalid, quoted } from './http-refusal.ts';
import { RETRY_WINDOW_MILLISECONDS, withRetries } from './http-retry.ts';
import type { HttpExchange } from './http-routes.ts';

/** The parameter `upTo`: a sequence, the position of a receipt, or `all`. */
export const UP_TO: RegExp = /^(?:all|(?:([0-9]{1,15}):)?([1-9][0-9]{0,14}))$/;

/** Answers with the number of messages that it has cancelled. */
export async function serveCancel(exchange: HttpExchange, confirmWaiting: ConfirmWaiting): Promise<void> {
  const { api, caller, clock, group, parameters, request, response, subscription: name, topic } = exchange;
  refuseCrossSite(request);
  const cancel = { topic, name, group, ...limitOf(parameters.get('upTo')), who: '', why: '' };
  const deadline = clock.now() + REQUEST_MILLISECONDS;
  const controls = { confirmWaiting, attempt: httpAttempt(request) };
  const retries = { isRepeatable: !cancel.all, milliseconds: RETRY_WINDOW_MILLISECONDS };
  const attempt = () => api.answer('CancelMessages', caller, cancel, deadline, controls);
  sendJson(response, 200, await withRetries(exchange, retries, attempt));
}

function limitOf(text = ''): Pick<CancelMessagesRequest, 'all' | 'routeEpoch' | 'upTo'> {
  const [match, routeEpoch = 0, upTo = 0] = UP_TO.exec(text) ?? [];
  if (match === undefined)
    throw invalid(`upTo is ${quoted(text)}; give a sequence from 1, the position of a receipt, or all`);
  return { all: match === 'all', routeEpoch: Number(routeEpoch), upTo: Number(upTo) };
}
