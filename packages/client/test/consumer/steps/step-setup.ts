import { Buffer } from 'node:buffer';
import {
  CONSUME_EVENT_KIND_ATTACHED,
  CONSUME_EVENT_KIND_HELD,
  type ConsumeRequest,
  decodeConsumeRequest,
  decodeMessage,
  decodeStoredState,
  encodeConsumeResponse,
  encodeGroupField,
  encodeMessage,
  encodeStoredState,
  type MessageContent,
  messageSize,
  type RefusalError,
  type Step,
  TIMER_DUE_HEADER,
  TIMER_KEEPING_BROKER,
  WireWriter,
} from '@seriatim/protocol';
import type { Consumer } from '../../../src/consumer/consumer.ts';
import { kindName } from '../../../src/consumer/settlement-ledger.ts';
import type { ConsumeListener } from '../../../src/contracts/ports.ts';
import { setUp } from '../consumer-setup.ts';

type Response = Parameters<typeof encodeConsumeResponse>[0];
export const TIMESTAMP = 1_700_000_000_000;
export const LEASE = { group: 'g', tokenEpoch: 1, tokenCounter: 1 };

/** A leader that records requests, and sends only what the test says. */
export function setUpSteps(fake = setUp(1)) {
  const { clock, transport, cluster } = fake;
  const requests: ConsumeRequest[] = [];
  const failures: string[] = [];
  let stream: ConsumeListener | undefined;
  let sequence = 1;
  /** Further fields of each delivery. */
  const delivery: { canRefuse?: boolean; timerKeeping: number; runTimestampsMs: number[] } = {
    timerKeeping: TIMER_KEEPING_BROKER,
    runTimestampsMs: [TIMESTAMP],
  };
  const say = (response: Response, body: Buffer[] = []) =>
    stream?.response(encodeConsumeResponse(response, body));
  transport.consume = (_address, listener) => {
    stream = listener;
    const send = (bytes: Buffer): void => {
      const request = decodeConsumeRequest(bytes);
      requests.push(request);
      if (request.open === null) return;
      const held = request.open.resumeGroups.map(() => ({ kind: CONSUME_EVENT_KIND_HELD, ...LEASE }));
      clock.schedule(1, () => say({ events: [{ kind: CONSUME_EVENT_KIND_ATTACHED }, ...held] }));
    };
    return { send, cancel: () => {} };
  };
  const watched = <One extends Pick<Consumer, 'events'>>(consumer: One): One => {
    consumer.events.on('connected', () => {});
    consumer.events.on('failed', ({ sequence, error }) =>
      failures.push(`${sequence}: ${(error as Error).message}`),
    );
    return consumer;
  };
  return {
    ...fake,
    requests,
    failures,
    delivery,
    say,
    watched,
    consumer: (options = {}) =>
      watched(cluster.consumer({ topic: 't', subscription: 's', steps: true, ...options })),
    end: (error: RefusalError) => stream?.ended(error),
    /** Delivers the next messages of the lease as one run. */
    async deliver(state: Buffer | null, messages: readonly (string | MessageContent)[], group = 'g') {
      await clock.pass(100);
      const body = new WireWriter(64);
      const field = encodeGroupField(group);
      for (const one of messages) {
        const content = typeof one === 'string' ? { value: one } : one;
        encodeMessage(body, content, field, messageSize(content, field.length));
      }
      const run = { runLengths: [messages.length], runSequences: [sequence], runTokenCounters: [1] };
      sequence += messages.length;
      say(
        {
          ...run,
          ...delivery,
          tokenEpoch: 1,
          leaseMilliseconds: 30_000,
          ...(state && { stateRuns: [0], states: [state] }),
        },
        [body.take()],
      );
      await clock.pass(100);
    },
    steps: () => requests.flatMap(({ steps }) => steps),
    reasons: () => requests.flatMap(({ settleReasons }) => settleReasons).join(),
    rows: () =>
      requests.flatMap((one) =>
        one.settleKinds.map((kind, at) => `${kindName(kind)} ${one.settleSequences[at]}`),
      ),
  };
}

export const stored = (state = '', timers: Record<string, number> = {}): Buffer =>
  encodeStoredState({
    state: Buffer.from(state),
    timers: Object.entries(timers).map(([name, sequence]) => ({ name, sequence, dueMs: 1_100 })),
  });

export const stateOf = ({ effects }: Step): string =>
  `${decodeStoredState(effects?.state ?? stored()).state}`;

/** The emits of a step, and then its timers. */
export const sentBy = ({ effects }: Step) =>
  [...(effects?.emits ?? []), ...(effects?.timers ?? [])].flatMap(({ message }) => {
    if (message === null) return [];
    const { group, value, headers } = decodeMessage(message, 0, message.length);
    return { group, value: `${value}`, headers: headers.map(({ name, value }) => `${name}=${value}`) };
  });

export const fired = (name: string, setBy: string) => ({
  value: `${name} ${setBy}`,
  headers: [
    { name: 'seriatim-step', value: setBy },
    { name: 'seriatim-timer', value: name },
    { name: TIMER_DUE_HEADER, value: '5' },
  ],
});
