import type { Cluster, ReadOptions } from '@seriatim/client';

interface Reading {
  /** The values, and `reset REASON`, `removed COUNT` and `error CODE`, in their order. */
  readonly events: string[];
  position: string;
}

/** Begins a read with resets. It runs until its end, or until the client closes. */
export function readEvents(cluster: Cluster, options: ReadOptions): Reading {
  const reading: Reading = { events: [], position: '' };
  const { events } = reading;
  const onPosition = (position = ''): void => {
    reading.position = position;
  };
  const messages = cluster.reader().read({
    onReset: ({ reason }) => events.push(`reset ${reason}`),
    ...('group' in options &&
      !('partition' in options) && { onRemoved: (count) => events.push(`removed ${count}`) }),
    onPosition,
    ...options,
  });
  const collect = async (): Promise<void> => {
    for await (const { position, value } of messages) {
      events.push(`${value}`);
      onPosition(position);
    }
  };
  collect().catch((error) => events.push(`error ${error.code ?? error}`));
  return reading;
}
