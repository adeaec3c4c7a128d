/** The calls of the service OutboxWatch. */
import { createHash } from 'node:crypto';
import {
  type OutboxStop,
  type OutboxWatchMethod,
  RefusalError,
  type ReportOutboxRequest,
  TOPIC_NAME,
} from '@seriatim/protocol';
import { allows } from '@seriatim/protocol/grants';
import { escapeControls } from '@seriatim/protocol/words';
import { RELAYS_LEVEL } from '../../meta/levels.ts';
import type { Handlers } from '../context.ts';

const TEXT_LENGTH_MAX = 256;
const STOPS_MAX = 3;
const ID_DIGITS = 16;
/** Many relays of one outbox can lose their database together. The log needs only one of them. */
const REPEAT_MILLISECONDS = 5_000;

export const OUTBOX_WATCH_HANDLERS: Handlers<OutboxWatchMethod> = {
  async ReportOutbox({ clock, state, submitChecked }, request, deadline, { identity }) {
    check(request);
    if (state.featureLevel < RELAYS_LEVEL) return {};
    const { key, errorCode } = request;
    const given = request.backlog ?? null;
    const backlog = given && { ...given, stops: given.stops.map((stop) => ownStop(stop, identity.grants)) };
    const [name, owner, time] = [escapeControls(request.name), identity.name, clock.wallTime()];
    // Everybody may see the id. Only who knows the key can report under it.
    const origin = JSON.stringify(key === '' ? { name, owner } : { name, key });
    const id = createHash('sha256').update(origin).digest('hex').slice(0, ID_DIGITS);
    const record = state.relays.find((one) => one.id === id);
    const last = record?.[backlog === null ? 'failure' : 'look'];
    const isLonger = (backlog?.oldestMs ?? 0) > (record?.look?.oldestMs ?? 0) + REPEAT_MILLISECONDS;
    if (last && !isLonger && Math.abs(time - last.at) < REPEAT_MILLISECONDS) return {};
    await submitChecked({ type: 'noteRelay', id, name, owner, time, backlog, errorCode }, deadline);
    return {};
  },
  async ForgetOutbox({ state, submitChecked }, { id }, deadline) {
    if (id.length !== ID_DIGITS || /[^0-9a-f]/.test(id))
      throw invalid(`the id of an outbox has ${ID_DIGITS} hexadecimal digits; its finding shows it`);
    if (state.featureLevel < RELAYS_LEVEL) return { existed: false };
    const { existed } = await submitChecked({ type: 'forgetRelay', id }, deadline);
    return { existed };
  },
};

/** A producer can't put words into the findings of a topic on which it has no right. */
function ownStop(stop: OutboxStop, grants: readonly string[]): OutboxStop {
  const { topic } = stop;
  if (TOPIC_NAME.test(topic) && allows(grants, { rights: ['produce'], topic })) return stop;
  return { ...stop, topic: '', group: '', messageId: '', code: 'PERMISSION_DENIED' };
}

function check({ key, name, errorCode, backlog }: ReportOutboxRequest): void {
  const stops = backlog?.stops ?? [];
  if (name === '') throw invalid('a report needs a name');
  if (key === '' && backlog) throw invalid('a report with a backlog needs a key');
  if (stops.length > STOPS_MAX) throw invalid(`a report can have ${STOPS_MAX} stops`);
  const ofStops = stops.flatMap(({ topic, group, messageId, code }) => [topic, group, messageId, code]);
  if ([key, name, errorCode, ...ofStops].some(({ length }) => length > TEXT_LENGTH_MAX))
    throw invalid(`each text of a report can have ${TEXT_LENGTH_MAX} characters`);
  const codes = [errorCode, ...stops.flatMap(({ messageId, code }) => [messageId, code])];
  if (codes.some((code) => /[^\w-]/.test(code))) throw invalid('codes and ids can have only [A-Za-z0-9_-]');
}

const invalid = (message: string): RefusalError => new RefusalError('INVALID_REQUEST', message);
