/** The calls of the service OutboxWatch. */
import { createHash } from 'node:crypto';
import { type OutboxWatchMethod, RefusalError, type ReportOutboxRequest } from '@seriatim/protocol';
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
    const backlog = request.backlog ?? null;
    const [name, owner, time] = [escapeControls(request.name), identity.name, clock.wallTime()];
    // Everybody may see the id. Only who knows the key can report under it.
    const origin = JSON.stringify(key === '' ? { name, owner } : { name, key });
    const id = createHash('sha256').update(origin).digest('hex').slice(0, ID_DIGITS);
    const last = state.relays.find((one) => one.id === id)?.[backlog === null ? 'failure' : 'look'];
    if (last && Math.abs(time - last.at) < REPEAT_MILLISECONDS) return {};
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

function check({ key, name, errorCode, backlog }: ReportOutboxRequest): void {
  const stops = backlog?.stops ?? [];
  if (name === '') throw invalid('a report needs a name');
  if (key === '' && backlog) throw invalid('a report with a backlog needs a key');
  if (stops.length > STOPS_MAX) throw invalid(`a report can have ${STOPS_MAX} stops`);
  const ofStops = stops.flatMap(({ topic, group, messageId, code }) => [topic, group, messageId, code]);
  if ([key, name, errorCode, ...ofStops].some(({ length }) => length > TEXT_LENGTH_MAX))
    throw invalid(`each text of a report can have ${TEXT_LENGTH_MAX} characters`);
}

const invalid = (message: string): RefusalError => new RefusalError('INVALID_REQUEST', message);
