/** ListSteps, from a handler down to the log of a whole node. */
import type { Excerpt, ListStepsRequest, StepRecord } from '@seriatim/protocol';
import { describe, expect, it, onTestFinished } from 'vitest';
import { TestBroker } from '../../src/index.ts';

const text = (value: Excerpt | null): string => (value === null ? '?' : `${Buffer.from(value.beginning)}`);

/** A record as `last message/messages`, and its effects. */
function line(record: StepRecord): string {
  const { action, emits, hasEarlier, messages, newValue, replies, sequence, state, timers, why } = record;
  return [
    `${sequence}/${messages}${hasEarlier ? '+' : ''}`,
    action && `${action}${why && `(${why})`}`,
    newValue && `with=${text(newValue)}`,
    state && `state=${text(state)}`,
    ...emits.map(
      ({ topic, group, value, isMissing }) => `${topic}/${group}=${isMissing ? 'missing' : text(value)}`,
    ),
    ...timers.map(({ change, name, sequence }) => `${change}:${name}@${sequence}`),
    ...replies.map(
      ({ sequence, value, refused }) => `${refused ? 'refusal' : 'reply'}${sequence}=${text(value)}`,
    ),
  ]
    .filter(Boolean)
    .join(' ');
}

/** Each word of a message is an effect of its step. */
async function setUp(
  settings: { timersInOrder?: boolean; poisonPolicy?: 'skip'; deadLetterTopic?: string } = {},
) {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const { cluster } = broker;
  const { admin } = cluster;
  for (const name of ['t', 'mail', 'dead']) await admin.topics.create({ name, partitions: 2 });
  const producer = cluster.producer();
  const create = (name: string) =>
    admin.subscriptions.create({ topic: 't', name, steps: true, emitsTo: ['mail'], ...settings });
  const work = (subscription = 's') => {
    const consumer = cluster.consumer({ topic: 't', subscription, steps: true });
    consumer.events.on('failed', () => {});
    const running = consumer.run((message, step) => {
      for (const [word, value = ''] of `${message.value}`.split(' ').map((one) => one.split('='))) {
        if (word === 'set') step.set(subscription === 's' ? value : subscription);
        if (word === 'clear') step.clear();
        if (word === 'emit') step.emit('mail', { group: 'm', value });
        if (word === 'fan') step.emit('mail', { group: value, value });
        if (word === 'reply') step.reply(value);
        if (word === 'refuse') step.reply(value, { refused: true });
        if (word === 'timer') step.setTimer(value, { at: message.timestamp + 60_000, value: 'set=fired' });
        if (word === 'cancel') step.cancelTimer(value);
        if (word === 'reject') message.reject('no');
        if (word === 'flaky' && message.attempt === 1) throw new Error('once');
      }
    });
    running.catch(() => {});
    return consumer;
  };
  const page = (request: Partial<ListStepsRequest>) => {
    const whole = { topic: 't', name: 's', group: 'g', firstSequence: 1, lastSequence: 100, cursor: '' };
    return cluster.retrying('ListSteps', {}, ({ connection }) =>
      connection.call('ListSteps', { ...whole, ...request }, 5_000),
    );
  };
  const records = async (request: Partial<ListStepsRequest> = {}): Promise<StepRecord[]> => {
    const { records: some, nextCursor: cursor } = await page(request);
    return cursor === '' ? [...some] : [...some, ...(await records({ ...request, cursor }))];
  };
  const store = (...values: string[]) =>
    producer.send(
      't',
      values.map((value) => ({ group: 'g', value })),
    );
  await create('s');
  return {
    ...{ broker, admin, producer, create, work, page, records, store },
    lines: async (request?: Partial<ListStepsRequest>) => (await records(request)).map(line),
    /** Each message gets a commit of its own. */
    send: async (...values: string[]): Promise<void> => {
      for (const value of values) {
        await store(value);
        await broker.drain();
        await broker.advance(50);
      }
    },
    move: async () => admin.routes.move('t', ['g'], 1 - (await admin.routes.get('t', 'g')).partition),
  };
}

describe('the steps of a group', () => {
  it('have their states, emits, timers and replies, and nothing of other groups or subscriptions', async () => {
    const { broker, producer, create, work, send, lines } = await setUp();
    await create('other');
    for (const name of ['s', 'other']) work(name);
    await producer.send('t', { group: 'neighbour', value: 'set=x emit=x reply=x' });
    await send('set=open emit=hello timer=a timer=b reply=ok', 'nothing', 'cancel=a refuse=done', 'clear');
    await broker.advance('2m');
    expect(await lines()).toEqual([
      '1/1 state=open mail/m=hello set:a@1 set:b@1 reply1=ok',
      '3/1 cancel:a@3 refusal3=done',
      '4/1 state=',
      expect.stringMatching(/^[56]\/[12] state=fired end:b@[56]$/),
    ]);
    expect(await lines({ firstSequence: 4, lastSequence: 4 })).toEqual(['4/1 state=']);
    expect((await lines({ name: 'other' }))[0]).toContain('state=other');
    expect(await lines({ group: 'nobody' })).toEqual([]);
  });

  it('say which messages share a commit, also if it begins before the first one', async () => {
    const { broker, work, store, lines } = await setUp();
    await store(...[1, 2, 3, 4, 5].map((number) => `set=${number}${number === 3 ? ' timer=a' : ''}`));
    work();
    await broker.drain();
    expect(await lines()).toEqual(['5/5 state=5 set:a@3']);
    expect(await lines({ lastSequence: 2 })).toEqual(['5/5 state=5']);
    expect(await lines({ firstSequence: 4 })).toEqual(['5/3+ state=5']);
  });

  it('lack a run that failed, and have what operators did', async () => {
    const { broker, admin, work, send, lines } = await setUp();
    work();
    await send('set=a reply=a flaky', 'set=lost emit=lost reject');
    await admin.groups.resolve('t', 's', 'g', { type: 'skip' }, { why: 'bad' });
    await send('reject');
    await admin.groups.resolve('t', 's', 'g', { type: 'replace', value: 'set=b' });
    await broker.advance('1h');
    await admin.subscriptions.setState('t', 's', 'g', 'by hand');
    expect(await lines()).toEqual([
      '1/1 state=a reply1=a',
      '2/1 resolve-skip(bad)',
      '3/0 resolve-replace with=set=b',
      '3/1 state=b',
      '3/0 set-state state=by hand',
    ]);
  });

  it('come again after a rewind and after a reset', async () => {
    const { broker, admin, work, send, lines } = await setUp();
    work();
    await send('set=a', 'set=b');
    await admin.groups.rewind('t', 's', 'g', 2, { state: 'keep' });
    await broker.drain();
    await admin.subscriptions.reset('t', 's', 'earliest', { state: 'clear' });
    await broker.drain();
    const replay = ['1/0 reset state=', '2/2 state=b'];
    expect(await lines()).toEqual(['1/1 state=a', '2/1 state=b', '2/0 rewind', '2/1 state=b', ...replay]);
    expect(await lines({ lastSequence: 1 })).toEqual(['1/1 state=a', ...replay]);
  });

  it('say if a rewind or a reset may go back further than the first message', async () => {
    const { broker, admin, work, send, lines } = await setUp();
    work();
    await send('set=a');
    const second = broker.now;
    await send('set=b', 'set=c');
    await admin.groups.rewind('t', 's', 'g', 2, { state: 'keep' });
    await broker.drain();
    for (const position of [{ time: second }, 'earliest'] as const) {
      await admin.subscriptions.reset('t', 's', position, { state: 'keep' });
      await broker.drain();
    }
    const actions = async (firstSequence: number) =>
      (await lines({ firstSequence })).filter((one) => /rewind|reset/.test(one));
    expect(await actions(1)).toEqual(['2/0 rewind', '2/0 reset', '1/0 reset']);
    expect(await actions(2)).toEqual(['2/0 rewind', '2/0 reset', '2/0+ reset']);
    expect(await actions(3)).toEqual(['3/0+ rewind', '3/0+ reset', '3/0+ reset']);
  });

  it('do not claim that earlier steps without effects share a commit', async () => {
    const { work, send, lines } = await setUp();
    work();
    await send('nothing', 'nothing', 'nothing', 'set=a');
    expect(await lines()).toEqual(['4/1 state=a']);
    expect(await lines({ firstSequence: 3 })).toEqual(['4/3+ state=a']);
  });

  it('have a dead letter at its message', async () => {
    const { work, send, lines } = await setUp({ poisonPolicy: 'skip', deadLetterTopic: 'dead' });
    work();
    await send('set=a', 'set=lost reject', 'reject', 'nothing', 'set=b');
    expect(await lines()).toEqual(['1/1 state=a', '2/1 dead-letter', '3/1 dead-letter', '5/1 state=b']);
    expect(await lines({ firstSequence: 3, lastSequence: 3 })).toEqual(['3/1 dead-letter']);
  });

  it('have one record for a task of several messages', async () => {
    const { broker, store, lines } = await setUp();
    await store('a', 'b', 'c');
    const consumer = broker.cluster.consumer({ topic: 't', subscription: 's', steps: true });
    const running = consumer.run(
      (messages, step) => {
        const value = messages.map((message) => `${message.value}`).join('');
        step.set(value);
        step.emit('mail', { group: 'm', value });
        step.setTimer(value, { after: '1h', value });
      },
      { messagesPerTask: 3 },
    );
    running.catch(() => {});
    await broker.drain();
    await store('d', 'e');
    await broker.drain();
    expect(await lines()).toEqual(['3/3 state=abc mail/m=abc set:abc@3', '5/2 state=de mail/m=de set:de@5']);
  });

  it('have a timer that came ahead of its place', async () => {
    const { broker, work, send, store, lines } = await setUp({ timersInOrder: true });
    await store('timer=a');
    await broker.advance('2m');
    await store('reply=late');
    work();
    await send('nothing');
    const found = (await lines()).join(' ');
    expect(found).toMatch(/set:a@1 .*ahead:a@1 .*reply2=late/);
    expect(found).toContain('state=fired');
  });

  it('are complete after moves, in sleep and after a restart', async () => {
    const { broker, admin, work, send, move, lines } = await setUp();
    work();
    await send('set=a');
    await move();
    await admin.subscriptions.setState('t', 's', 'g', 'by hand');
    await send('set=b');
    await move();
    await send('nothing', 'set=c');
    await admin.topics.alter('t', { groupTtl: '1s', cleanupInterval: '5s' });
    await broker.advance('3m');
    await broker.restart();
    const found = await lines();
    expect(found.slice(0, 3)).toEqual(['1/1 state=a', '1/0 set-state state=by hand', '2/1 state=b']);
    // The copy of the state can share a commit with the first step in the new partition.
    expect(found.slice(3).filter((one) => one !== '3/1 state=b')).toEqual(['4/1 state=c']);
    expect((await admin.routes.get('t', 'g')).asleep).toBe(true);
  });

  it('are gone after a deletion, whatever the cursor says', async () => {
    const { admin, work, send, move, lines } = await setUp();
    work();
    await send('set=secret reply=secret');
    await move();
    await send('set=secret');
    await admin.subscriptions.setState('t', 's', 'g', 'secret');
    await admin.groups.delete('t', 'g');
    expect(await lines()).toEqual([]);
    await send('set=new');
    const { epoch } = await admin.routes.get('t', 'g');
    for (const cursor of ['', `${epoch}_1_0_0_0_0_0`, `${epoch}_1_0_-1_-1_1_1`])
      expect(await lines({ cursor }), cursor).toEqual(['3/1 state=new']);
  });

  it('do not show an emit whose target group was deleted', async () => {
    const { admin, work, send, lines } = await setUp();
    work();
    await send('emit=secret');
    await admin.groups.delete('mail', 'm');
    await send('emit=a emit=b', 'emit=c');
    expect(await lines()).toEqual(['1/1 mail/m=missing', '2/1 mail/m=a mail/m=b', '3/1 mail/m=c']);
  });

  it('do not show an emit that retention has removed behind an older message of its target', async () => {
    const { broker, admin, producer, work, send, lines } = await setUp();
    work();
    // A paused group keeps the target's first partition from retention.
    await admin.subscriptions.create({ topic: 'mail', name: 'keep' });
    const { partition } = await producer.send('mail', { group: 'paused', value: '' });
    await admin.subscriptions.pause('mail', 'keep', { group: 'paused' });
    void broker.cluster.consumer({ topic: 'mail', subscription: 'keep' }).run(() => {});
    await producer.send('mail', { group: 'm', value: 'older' });
    await admin.routes.move('mail', ['m'], partition);
    await producer.send('mail', { group: 'm', value: 'older' });
    await admin.routes.move('mail', ['m'], 1 - partition);
    await broker.advance('1s');
    await send('emit=secret');
    expect(await lines()).toEqual(['1/1 mail/m=secret']);
    await admin.topics.alter('mail', { retention: '1m' });
    await broker.advance('3m');
    const values = new Set();
    const read = { topic: 'mail', group: 'm', untilEnd: true, onRemoved: () => values.add('removed') };
    for await (const { value } of broker.cluster.reader().read(read)) values.add(`${value}`);
    expect([...values]).toEqual(['removed', 'older']);
    expect(await lines()).toEqual(['1/1 mail/m=missing']);
  });

  it('find emits in a long target group, and tell "not checked" from "missing"', async () => {
    const { broker, admin, producer, work, send, records, lines } = await setUp();
    const fill = async () => {
      await producer.send('mail', Array(100).fill({ group: 'm', value: 'x'.repeat(1_000) }));
      await broker.advance('1s');
    };
    work();
    await send('emit=secret');
    await admin.groups.delete('mail', 'm');
    for (const message of ['emit=a', 'emit=b']) {
      await fill();
      await send(message);
    }
    expect(await lines()).toEqual(['1/1 mail/m=?', '2/1 mail/m=a', '3/1 mail/m=b']);

    const fan = (step: number) => Array.from({ length: 17 }, (_, at) => `fan=${step}-${at}`).join(' ');
    await send(...[1, 2, 3, 4, 5, 6].map(fan));
    const emits = (await records({ firstSequence: 4 })).flatMap((record) => record.emits);
    expect(emits.filter(({ value }) => value === null)).toMatchObject([
      { group: '6-15', isMissing: false },
      { group: '6-16', isMissing: false },
    ]);
  });

  it('find an emit behind large older messages of its target', async () => {
    const { broker, producer, work, send, lines } = await setUp();
    for (let sent = 0; sent < 33; sent++)
      await producer.send('mail', { group: 'm', value: 'x'.repeat(512 * 1024) });
    await broker.advance('1s');
    work();
    await send('emit=a');
    expect(await lines()).toEqual(['1/1 mail/m=a']);
  });

  it('begin where retention has left them', async () => {
    const { broker, admin, work, send, lines } = await setUp();
    work();
    await send('set=old');
    await admin.topics.alter('t', { retention: '1h' });
    await broker.advance('2h');
    await send('set=new', 'set=newer');
    expect(await lines()).toEqual(['2/1+ state=new', '3/1 state=newer']);
  });

  it('are cut to the limits, and come in pages', async () => {
    const { work, send, page, records } = await setUp();
    work();
    await send(...Array(20).fill(`set=${'x'.repeat(3_000)}${' emit=a'.repeat(30)}`));
    expect((await page({})).records).toHaveLength(19);
    const all = await records();
    expect(all.map(({ sequence, messages }) => [sequence, messages])).toEqual(
      Array.from({ length: 20 }, (_, at) => [at + 1, 1]),
    );
    const sizes = all.map(({ state, emits, emitCount }) => [
      text(state).length,
      state?.size,
      emits.length,
      emitCount,
    ]);
    expect(sizes).toEqual(Array(20).fill([2_048, 3_000, 20, 30]));
  });

  it('are refused for a wrong range or cursor, and without steps', async () => {
    const { admin, page } = await setUp();
    const wrong = [{ firstSequence: 0 }, { lastSequence: 101 }, { lastSequence: 0 }, { cursor: '1_2' }];
    for (const request of wrong)
      await expect(page(request)).rejects.toMatchObject({ code: 'INVALID_REQUEST' });
    await admin.subscriptions.create({ topic: 't', name: 'plain' });
    await expect(page({ name: 'plain' })).rejects.toMatchObject({ code: 'INVALID_SUBSCRIPTION' });
    await expect(page({ group: '' })).rejects.toMatchObject({ code: 'INVALID_GROUP' });
  });
});
