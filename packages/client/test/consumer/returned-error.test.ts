import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { runInNewContext } from 'node:vm';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Postpone } from '../../src/contracts/postpone.ts';
import { RejectMessage } from '../../src/contracts/reject-message.ts';
import { ANY_JSON } from '../../src/typed/schema-check.ts';
import { TypedConsumer } from '../../src/typed/typed-consumer.ts';
import { setUpSteps, stored } from './steps/step-setup.ts';

describe.each([
  [false, false],
  [false, true],
  [true, false],
  [true, true],
])('typed: %s, steps: %s', (isTyped, steps) => {
  async function settle(handler: () => unknown, options = {}) {
    const setup = setUpSteps();
    const plain = setup.consumer({ steps });
    plain.events.on('failed', () => {});
    const member = isTyped ? new TypedConsumer(plain, ANY_JSON, ANY_JSON, ANY_JSON) : plain;
    void member.run(handler, options);
    await setup.deliver(steps ? stored() : null, ['1', '2']);
    return setup;
  }

  it.each([
    ['a Postpone', 'nack 1', () => new Postpone('1m', 'why')],
    ['a promised rejection', 'reject 1', async () => new RejectMessage('why')],
    ['a wrapped rejection', 'reject 1', () => new Error('', { cause: new RejectMessage('why') })],
    ['a plain error', 'nack 1', async () => new Error('why')],
    ['an error of another realm', 'nack 1', () => runInNewContext('new Error("why")')],
  ])('%s that a handler returns counts as thrown', async (_what, row, handler) => {
    const { rows, reasons } = await settle(handler);
    expect([rows(), reasons()]).toEqual([[row], 'why']);
  });

  it('postpones a task whose handler returns a Postpone', async () => {
    const { rows } = await settle(async () => new Postpone('1m'), { messagesPerTask: 2 });
    expect(rows()).toEqual(['nack 1']);
  });

  it('tells tracing tools of a returned error', async () => {
    const ends: unknown[] = [];
    const onStart = (): void => {};
    const onEnd = (end: unknown): void => void ends.push(end);
    subscribe('seriatim:process:start', onStart);
    subscribe('seriatim:process:end', onEnd);
    onTestFinished(() => {
      unsubscribe('seriatim:process:start', onStart);
      unsubscribe('seriatim:process:end', onEnd);
    });
    const { rows } = await settle(async () => new Error('why'));
    expect([rows(), ends]).toMatchObject([['nack 1'], [{ failed: true }]]);
  });

  it.each([[{ message: 'no error' }], [null]])('acknowledges if a handler returns %j', async (result) => {
    expect((await settle(() => result)).rows().at(-1)).toBe('ack 2');
  });
});
