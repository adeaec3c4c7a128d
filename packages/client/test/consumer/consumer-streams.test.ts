import { CONSUME_EVENT_KIND_ATTACHED } from '@seriatim/protocol';
import { expect, it, vi } from 'vitest';
import { setUp } from './consumer-setup.ts';
import { FakeStream } from './fake-consume-stream.ts';

it.each([0, 20, 40, 60, 80, 100])(
  'reopens its stream soon if the new leader still waits for it, %i ms after a refresh',
  async (milliseconds) => {
    const { clock, cluster, subscriptions, consumer } = setUp(2);
    const member = consumer();
    const running = member.run(() => {});
    await clock.pass(1_000);
    void cluster.refresh();
    await clock.pass(milliseconds);
    const before = subscriptions.opens.length;
    const { tell } = FakeStream.prototype;
    // The first stream that is opened after the change comes too early.
    const spy = vi.spyOn(FakeStream.prototype, 'tell').mockImplementation(function (this: FakeStream, event) {
      const isEarly = subscriptions.opens.length === before + 1;
      tell.call(this, { ...event, awaitsResume: isEarly && event.kind === CONSUME_EVENT_KIND_ATTACHED });
    });
    subscriptions.changeLeader(0, 1);
    await clock.pass(500);
    spy.mockRestore();
    expect(subscriptions.opens.length - before).toBe(2);
    await clock.until(Promise.all([member.close(), running]));
  },
);
