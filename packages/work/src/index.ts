export type { Admission, WorkerStream, WorkHost } from './ports.ts';
export { nodeOfSession } from './session-name.ts';
export { WORK_STREAMS_MAX, WorkStreams } from './work-streams.ts';
