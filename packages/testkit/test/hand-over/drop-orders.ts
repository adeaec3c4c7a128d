import type { Shard } from '@seriatim/multiraft';
import type { Message } from '@seriatim/raft';
import { type MockInstance, vi } from 'vitest';

/** Makes a replica miss each order to campaign, until the returned mock is restored. */
export function dropOrders(shard: Shard): MockInstance {
  const runner = shard as Shard & { receive(message: Message): void };
  const receive = runner.receive.bind(runner);
  return vi.spyOn(runner, 'receive').mockImplementation((message) => {
    if (message.type !== 'timeoutNow') receive(message);
  });
}
