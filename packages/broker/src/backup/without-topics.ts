import { readImage, writeImage } from '../meta/image.ts';
import type { TopicRecord } from '../meta/model.ts';
import { MetaState } from '../meta/state.ts';

/** The meta state at the same index, without these topics and what belongs to them. */
export function withoutTopics(state: MetaState, topics: readonly TopicRecord[]): MetaState {
  if (topics.length === 0) return state;
  const steps = readImage([...state.image()]);
  let step = steps.next();
  while (step.done !== true) step = steps.next();
  const { tables, applied } = step.value;
  for (const topic of topics) tables.dropTopic(topic);
  for (const [id, operation] of tables.operations) {
    if ('topic' in operation && !tables.topics.has(operation.topic)) tables.operations.delete(id);
  }
  const rest = new MetaState();
  rest.restore([...writeImage(tables, applied)]);
  return rest;
}
