import { Buffer } from 'node:buffer';
import { REPLY_BYTES_MAX } from '@seriatim/protocol';
import { expect, it } from 'vitest';
import type { SeriatimError, Step } from '../../../src/index.ts';
import { setUpSteps, stored } from './step-setup.ts';

function setUp() {
  const fake = setUpSteps();
  const replies = () =>
    fake
      .steps()
      .flatMap(({ effects }) => effects?.replies.map(({ sequence, value }) => `${sequence}=${value}`));
  return { ...fake, replies };
}

function errorOf(run: () => void): string {
  try {
    run();
    return 'accepted';
  } catch (error) {
    return `${(error as SeriatimError).code}: ${(error as SeriatimError).message}`;
  }
}

it('sends a step with a reply at once, also behind a step that lingers', async () => {
  const { consumer, deliver, replies, rows } = setUp();
  void consumer({ linger: '10s' }).run(({ value }, step) => {
    const bytes = Buffer.from(value);
    if (`${value}` !== 'quiet') step.reply(bytes);
    bytes.fill(0);
  });
  await deliver(stored(), ['quiet']);
  expect(rows()).toEqual([]);
  await deliver(null, ['a', '']);
  expect(replies()).toEqual(['2=a', '3=']);
});

it.each([false, true])('marks a refusal only if the node takes the mark: %s', async (canRefuse) => {
  const { consumer, deliver, delivery, steps } = setUp();
  Object.assign(delivery, { canRefuse });
  void consumer().run((_message, step) => step.reply('no', { refused: true }));
  await deliver(stored(), ['a']);
  expect(steps()).toMatchObject([
    { effects: { replies: [{ value: Buffer.from('no'), refused: canRefuse }] } },
  ]);
});

it('names each mistake, and keeps only the valid replies', async () => {
  const { consumer, deliver, replies } = setUp();
  const errors: string[] = [];
  let ended: Step | undefined;
  void consumer().run(
    ([first, second], step) => {
      ended = step;
      const attempts = [
        () => step.reply('x'),
        () => step.reply('x', second as never),
        () => step.reply('x', { to: { group: 'other', sequence: 1 } }),
        () => step.reply('x', { to: { group: 'g', sequence: 3 } }),
        () => step.reply({} as never, { to: first }),
        () => step.reply(Buffer.alloc(REPLY_BYTES_MAX + 1), { to: first }),
        () => step.reply('b', { to: second }),
        () => step.reply('c', { to: second }),
      ];
      errors.push(...attempts.map(errorOf));
    },
    { messagesPerTask: 2 },
  );
  await deliver(stored(), ['a', 'b']);
  expect(errors).toEqual([
    'INVALID_ARGUMENT: to: this step has several messages; write reply(value, { to: message })',
    'INVALID_ARGUMENT: options: the only options are "to" and "refused"; write { to: message }',
    'INVALID_ARGUMENT: to: it is no message of this step',
    'INVALID_ARGUMENT: to: message 3 does not belong to this step',
    'INVALID_ARGUMENT: value: an object is not bytes or a string; use JSON.stringify for objects',
    'MESSAGE_TOO_LARGE: 65537 bytes in a reply (limit 65536)',
    'accepted',
    'INVALID_ARGUMENT: reply: message 2 has one already',
  ]);
  expect(errorOf(() => ended?.reply('late'))).toMatch(/^CLOSED: /);
  expect(replies()).toEqual(['2=b']);
});

it.each([
  ['a synchronous', <Result>(result: Result) => result],
  ['an asynchronous', <Result>(result: Result) => Promise.resolve(result)],
])('fails a message whose reply does not fit %s schema', async (_name, give) => {
  const { cluster, watched, deliver, replies, failures } = setUp();
  const schema = { '~standard': { version: 1, validate: (value: unknown) => ({ value }) } } as const;
  const validate = (value: unknown) => give(value === 1 ? { value } : { issues: [{ message: 'not 1' }] });
  const reply = { '~standard': { version: 1, validate } } as const;
  const consumer = watched(cluster.topic('t', { schema }).consumer({ subscription: 's', reply }));
  void consumer.run(({ value }, step) => step.reply(value));
  await deliver(stored(), ['1', '2']);
  expect(replies()).toEqual(['1=1']);
  expect(failures).toEqual(['2: the reply does not fit the schema: not 1']);
});

it('refuses half a surrogate pair in a reply, and in each other effect', async () => {
  const { consumer, deliver } = setUp();
  const value = 'a\ud83d';
  let errors: string[] = [];
  void consumer().run((_message, step) => {
    errors = [
      () => step.reply(value),
      () => step.set(value),
      () => step.emit('t', { group: 'g', value }),
      () => step.setTimer('a', { after: 1, value }),
    ].map(errorOf);
  });
  await deliver(stored(), ['a']);
  expect(errors).toEqual(
    ['value', 'state', 'value', 'value'].map((field) => expect.stringMatching(`${field}: .*Unicode`)),
  );
});
