import { readImage, writeImage } from '../meta/image.ts';
import type { TopicRecord } from '../meta/model.ts';
import { MetaState } from '../meta/state.ts';

/** The meta state at the same index, without these topics and what belongs to them. */
export function withoutTopics(state: MetaState, topics: readonly TopicRecord[]): MetaState {
  if (topics.length === 0) return state;
  const reading = readImage([...state.image()]);
  let result = reading.next();
  while (result.done !== true) result = reading.next();
  const { tables, applied } = result.value;
  for (const topic of topics) tables.dropTopic(topic);
  const staying = new Set(tables.placedTopics().map(({ id }) => id));
  for (const [id, operation] of tables.operations) {
    if ('topic' in operation && !staying.has(operation.topic)) tables.operations.delete(id);
  }
  const rest = new MetaState();
  rest.restore([...writeImage(tables, applied)]);
  return rest;
}
