/**
 * The parts of the package that checks look at; bundled anew with each deliberate mistake. The
 * simulated disk comes along: its errors must be of the same class.
 */

export { ByteWriter } from '@seriatim/bytes';
export { Random } from '../../../testkit/src/simulation/random.ts';
export { Scheduler } from '../../../testkit/src/simulation/scheduler.ts';
export { FAST_DISK, SimulatedDisk } from '../../../testkit/src/simulation/simulated-disk.ts';
export { SimulatedFileSystem } from '../../../testkit/src/simulation/simulated-file-system.ts';
export { SimulatedProcess } from '../../../testkit/src/simulation/simulated-process.ts';
export { openNodeStore } from '../../src/open-node-store.ts';
export { encodeGroups } from '../../src/segments/group-index.ts';
export { GroupOutline } from '../../src/segments/group-outline.ts';
export { decodeQuestion, encodeQuestion } from '../../src/segments/record-exchange.ts';
export { decodeSegmentRecord, encodeSegmentRecord } from '../../src/segments/segment-format.ts';
