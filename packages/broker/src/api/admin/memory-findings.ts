import type { Finding } from '@seriatim/protocol';
import { explainMemory, reaches } from '../../contracts/memory.ts';
import type { MetaState } from '../../meta/state.ts';
import { finding } from './findings.ts';
import type { NodeReport } from './node-report.ts';

/** Names what takes the memory of a node that is near its budget. */
export function memoryFindings({ memory, node }: NodeReport, state: MetaState): Finding[] {
  if (memory === undefined || memory.pressure === 'calm') return [];
  const { cause, remedy } = explainMemory(memory, (topic) => state.topicById(topic)?.name);
  const effect = reaches(memory.pressure, 'short')
    ? 'It refuses what would take more.'
    : 'It has shrunk its caches, slows down large batches, and may refuse sends at times.';
  const [blamed] = memory.heavy;
  const topic = (blamed && state.topicById(blamed.topic)?.name) ?? '';
  return [{ ...finding(26, `Node ${node} ${cause}. ${effect}`, `You can ${remedy}.`), topic }];
}
