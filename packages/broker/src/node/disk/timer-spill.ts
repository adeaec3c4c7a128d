import { join } from 'node:path';
import { ScratchFile } from '@seriatim/storage';
import type { TimerSpill } from '../../partition/index.ts';
import { RepeatLog } from '../../runtime/repeat-log.ts';
import type { StopList } from '../../runtime/stop-list.ts';
import type { NodeStorage, StorageOptions } from './open-storage.ts';

const SCRATCH_FILE = 'timers.scratch';
/** Large timers may take the node's memory divided by this number. */
const MEMORY_PART = 32;
const UNWRITTEN = 'large timers stay in memory, because the disk does not take them; free some space';

/** Gives a node's timers their scratch file. The first timer that needs the file creates it. */
export function openTimerSpill(
  { clock, log, onFault }: Pick<StorageOptions, 'clock' | 'log' | 'onFault'>,
  stops: StopList,
  storage: NodeStorage,
  memoryBytes: number,
): TimerSpill {
  const warnings = new RepeatLog(
    (event, fields) => log.warn(fields, event),
    () => clock.now(),
  );
  const file = new ScratchFile({
    path: join(storage.directory, SCRATCH_FILE),
    claimSpace: (bytes) => storage.store.claimSpace(bytes),
    onUnwritten: (reason) => warnings.note(SCRATCH_FILE, UNWRITTEN, { reason }),
    onFault,
  });
  stops.add('scratch file', () => file.close());
  return { file, allowanceBytes: Math.floor(memoryBytes / MEMORY_PART) };
}
