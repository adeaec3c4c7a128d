import { Buffer } from 'node:buffer';
import { crc32 } from 'node:zlib';
import { CONSUME_EVENT_KIND_LEASE_LOST, GROUP_TIMERS_MAX, RefusalError } from '@seriatim/protocol';
import { expect, it } from 'vitest';
import { type ConsumedMessage, Postpone, RejectMessage, type Step } from '../../../src/index.ts';
import { deliveriesOf } from '../../../src/internal.ts';
import { fired, LEASE, sentBy, setUpSteps, stateOf, stored, TIMESTAMP } from './step-setup.ts';

const append = ({ value }: ConsumedMessage, step: Step): void => step.set(`${step.state ?? ''}${value}`);
const LOST = { kind: CONSUME_EVENT_KIND_LEASE_LOST, ...LEASE, code: 'LEASE_EXPIRED' };
const TIMER = { after: '1s', value: 'late' };
const LARGE = { group: 'h', value: Buffer.alloc(1_000_000) };

it('begins each step with the state of the last one, unless its run has a state', async () => {
  const { consumer, deliver, rows, steps } = setUpSteps();
  void consumer().run(append);
  await deliver(stored(), ['a', 'b']);
  await deliver(null, ['c']);
  await deliver(stored('x'), ['d', 'e']);
  expect(rows()).toEqual(['ack 1', 'ack 2', 'ack 3', 'ack 4', 'ack 5']);
  expect(steps().map(stateOf)).toEqual(['a', 'ab', 'abc', 'xd', 'xde']);
  expect(steps().map(({ checksum }) => checksum)).toEqual(
    ['', 'a', 'ab', 'x', 'xd'].map((one) => crc32(stored(one))),
  );
});

it('gives back a new lease that has no state', async () => {
  const { consumer, deliver, rows } = setUpSteps();
  void consumer().run(append);
  await deliver(null, ['a']);
  expect(rows()).toEqual(['release 0']);
});

it.each(['resume', 'overload'])('sends the unanswered steps again after %s', async (cause) => {
  const { consumer, deliver, say, end, clock, steps } = setUpSteps();
  void consumer().run(append);
  await deliver(stored(), ['a', 'b', 'c']);
  say({ settledRows: 1 });
  if (cause === 'resume') end(new RefusalError('SHUTTING_DOWN', 'it stops'));
  else say({ settledRows: 3, refusedRows: [2, 3], refusedCodes: ['OVERLOADED', 'OVERLOADED'] });
  await clock.pass(900);
  expect(steps().map(stateOf)).toEqual(['a', 'ab', 'abc', 'ab', 'abc']);
});

it('keeps a failure behind the steps that wait for answers', async () => {
  const { consumer, deliver, say, clock, rows } = setUpSteps();
  void consumer({ unansweredRowsMax: 2 }).run((message) => message.sequence === 4 && message.nack());
  await deliver(stored(), ['a', 'b', 'c', 'd']);
  expect(rows()).toEqual(['ack 1', 'ack 2']);
  say({ settledRows: 2 });
  await clock.pass(10);
  expect(rows()).toEqual(['ack 1', 'ack 2', 'ack 3', 'nack 4']);
});

it('spreads large steps over requests, and pauses while 32 MiB have no answer', async () => {
  const { consumer, deliver, say, clock, steps, requests } = setUpSteps();
  void consumer().run((_message, step) => step.emit('t', LARGE));
  await deliver(stored(), Array(40).fill('a'));
  expect(steps().length).toBe(34);
  say({ settledRows: 34 });
  await clock.pass(100);
  expect(steps().length).toBe(40);
  expect(Math.max(...requests.map((one) => one.steps.length))).toBe(2);
});

it.each<[string, (message: ConsumedMessage) => unknown, string]>([
  ['throws', () => Promise.reject(new Error('no')), 'nack 1'],
  ['rejects', () => Promise.reject(new RejectMessage('no')), 'reject 1'],
  ['postpones', () => Promise.reject(new Postpone('1s')), 'nack 1'],
  ['calls reject', (message) => message.reject(), 'reject 1'],
  ['calls ack', (message) => message.ack(), 'nack 1'],
  ['calls ackAndWait', (message) => message.ackAndWait(), 'nack 1'],
  ['hangs', () => new Promise(() => {}), 'nack 1'],
])('a handler that %s has no effects, and its step ends', async (_name, act, row) => {
  const { consumer, deliver, clock, rows } = setUpSteps();
  let kept: Step | undefined;
  const handler = (message: ConsumedMessage, step: Step): unknown => {
    kept = step;
    step.set('x');
    return act(message);
  };
  void consumer().run(handler, { handlerTimeout: '50ms' });
  await deliver(stored(), ['a', 'b']);
  await clock.pass(300);
  expect(rows()).toEqual([row]);
  expect(() => kept?.emit('t', LARGE)).toThrow('has ended with its handler');
});

it('sends no step of a lost lease', async () => {
  const { consumer, deliver, say, rows } = setUpSteps();
  void consumer().run(() => say({ events: [LOST] }));
  await deliver(stored(), ['a']);
  expect(rows()).toEqual([]);
});

it('copies values and the state', async () => {
  const { consumer, deliver, steps } = setUpSteps();
  void consumer().run((_message, step) => {
    const value = step.state ?? Buffer.from('a');
    if (step.state === undefined) step.set(value);
    step.emit('t', { group: 'h', value });
    value.fill('!');
  });
  await deliver(stored(), ['1', '2', '3']);
  expect(steps().flatMap(sentBy)).toEqual(Array(3).fill({ group: 'h', value: 'a', headers: [] }));
});

it.each<[string, number, (step: Step, index: number) => void]>([
  ['65537 bytes of state', 1, (step, index) => step.set(Buffer.alloc(65_536 + index))],
  ['it is empty', 0, (step) => step.set('')],
  ['the group of an emit', 0, (step) => step.emit('t', { group: '', value: '' })],
  ['topic:', 0, (step) => step.emit('a b', LARGE)],
  ['1025 emits', 1024, (step) => step.emit('t', { group: 'h', value: '' })],
  ['bytes of messages', 2, (step) => step.emit('t', LARGE)],
  ['new timers in one step', GROUP_TIMERS_MAX, (step, index) => step.setTimer(`${index}`, TIMER)],
  ["bytes in a step's timer", 0, (step) => step.setTimer('a', { after: 1, value: Buffer.alloc(2048) })],
])('refuses at the call: %s', async (text, allowed, call) => {
  const { consumer, deliver, rows } = setUpSteps();
  void consumer().run((_message, step) => {
    for (let index = 0; index < allowed; index++) call(step, index);
    expect(() => call(step, allowed)).toThrow(text);
  });
  await deliver(stored(), ['a']);
  expect(rows()).toEqual(['ack 1']);
});

it('refuses state for a message without a group', async () => {
  const { consumer, deliver, reasons } = setUpSteps();
  void consumer().run(append);
  await deliver(stored(), ['a'], '');
  expect(reasons()).toContain('without a group');
});

it('makes one step of a task, and sends the last change of each timer', async () => {
  const { consumer, deliver, rows, steps } = setUpSteps();
  void consumer().run(
    (_messages, step) => {
      step.cancelTimer('a');
      step.setTimer('a', { ...TIMER, headers: fired('a', 's:9').headers.slice(0, 1) });
      step.clear();
    },
    { messagesPerTask: 9 },
  );
  await deliver(stored('x'), ['a', 'b']);
  expect(rows()).toEqual(['ack 2']);
  expect(steps()).toMatchObject([
    {
      firstSequence: 1,
      listsNoTimers: true,
      effects: { clearsState: true, timers: [{ name: 'a', afterMs: 0, atMs: TIMESTAMP + 1_000 }] },
    },
  ]);
  expect(steps().flatMap(sentBy)).toEqual([{ group: '', value: 'late', headers: [] }]);
});

it.each([
  ['counts a delay from its message, whatever the clock shows', 2e12, { afterMs: 0, atMs: 2e12 + 1_000 }],
  ['leaves a delay to the broker if an unset clock has stamped its message', 5, { afterMs: 1_000, atMs: 0 }],
])('%s', async (_, timestamp, time) => {
  const { consumer, deliver, delivery, steps } = setUpSteps();
  delivery.runTimestampsMs = [timestamp];
  void consumer().run((_message, step) => step.setTimer('a', TIMER));
  await deliver(stored(), ['a']);
  expect(steps()).toMatchObject([{ effects: { timers: [time] } }]);
});

it('reports the problem of a refused step as a failure', async () => {
  const { consumer, deliver, say, failures } = setUpSteps();
  void consumer().run(append);
  await deliver(stored(), ['a', 'b']);
  say({ events: [{ ...LOST, firstSequence: 2, stepProblem: 'no such target' }] });
  expect(failures).toEqual(['2: the broker refused the step: no such target']);
});

it('reports a parked group once if a failure follows the refused step', async () => {
  const { consumer, deliver, say } = setUpSteps();
  const one = consumer();
  const parked: number[] = [];
  one.events.on('parked', ({ sequence }) => parked.push(sequence));
  void one.run((message) => message.sequence === 2 && message.nack());
  await deliver(stored(), ['a', 'b']);
  say({ events: [{ ...LOST, code: 'GROUP_PARKED', firstSequence: 1, stepProblem: 'no such target' }] });
  expect(parked).toEqual([1]);
});

it('refuses loops', () => {
  const consumer = setUpSteps().consumer();
  expect(() => deliveriesOf(consumer)).toThrow('run()');
  expect(() => consumer[Symbol.asyncIterator]()).toThrow('run()');
});
