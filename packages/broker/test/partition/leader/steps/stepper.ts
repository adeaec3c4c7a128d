import { crc32 } from 'node:zlib';
import { definition } from '../../fake-definitions.ts';
import { setUp } from '../../setup.ts';
import { FakeConsumer, groupOf } from '../dispatch/fake-consumer.ts';
import { pin, turn } from '../dispatch/subscribed.ts';

const sendOf = (text) => ({ topic: 2, group: text[0], isTimers: text[0] === 'T', bytes: Buffer.from(text) });

/** Remembers each group's state, as the SDK does. */
export class Stepper extends FakeConsumer {
  states = new Map();
  rows = 0;

  deliver(delivery) {
    super.deliver(delivery);
    delivery.stateRuns.forEach((run, at) => {
      const first = this.all.findLast(({ offset }) => offset === delivery.runOffsets[run]);
      this.states.set(groupOf(first), Buffer.from(delivery.states[at]).toString());
    });
  }

  /** Handles the oldest open message. A send is a target's letter and a value; `T` sets timers. */
  step(state, sends = [], problem = '', fields = {}) {
    const message = this.open.shift();
    const step = {
      firstSequence: message.sequence,
      checksum: crc32(this.states.get(groupOf(message))),
      stored: Buffer.from(state),
      sends: sends.map((send) => (typeof send === 'string' ? sendOf(send) : send)),
      timers: [],
      problem,
      ...fields,
    };
    this.states.set(groupOf(message), state);
    const token = { tokenEpochs: [message.epoch], tokenCounters: [message.counter] };
    const row = { numbers: [++this.rows], kinds: [0], sequences: [message.sequence], milliseconds: [0] };
    this.attachment.settle({ rows: 1, ...row, ...token, reasons: [], steps: [step] });
  }
}

/** A partition with a consumer of steps. The test answers each of the `runs` that it sends. */
export async function withSteps(config = {}, others = {}, settings = {}) {
  const runs = [];
  const write = (batch, sender) =>
    runs.push(
      ...batch.runs.map((run) => ({
        ...run,
        done: (result) => sender.answer(run, result),
        refuse: (code) => sender.refuseTimers(run, code),
      })),
    );
  const setup = await setUp(config, {}, settings, { emits: { write }, ...others });
  setup.shard.leadConfirmed();
  setup.definitions.set(definition(1, { steps: true, retainUnread: true }));
  await pin(setup);
  const done = async (promise) => (await Promise.all([promise, turn(setup)]))[0];
  const call = (method, ...values) =>
    done(setup.partition.administration[method](...values, setup.clock.time + 1_000));
  const attach = async () => {
    const attached = await done(new Stepper('one').attach(setup.partition));
    await turn(setup);
    return attached;
  };
  const state = async (group) => Buffer.from((await call('storedState', 1, group)).stored).toString();
  return { setup, runs, done, call, attach, state, one: await attach() };
}

export const texts = (runs) =>
  runs.map(({ sends }) => sends.map(({ bytes }) => Buffer.from(bytes)).join(' '));
