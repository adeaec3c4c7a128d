import type { Consumer } from '@seriatim/client';

/** A consumer prints the events that have no listener. These would bury the results. */
export function withoutConnectionLines<C extends Pick<Consumer, 'events'>>(consumer: C): C {
  for (const name of ['connected', 'disconnected', 'partial'] as const) consumer.events.on(name, () => {});
  return consumer;
}
