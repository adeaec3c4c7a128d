export type { Admission, WorkerStream, WorkHost } from './ports.ts';
export { nodeOfSession } from './session-name.ts';
export { mergeStates } from './state-merges.ts';
export { WORK_STREAMS_MAX, WorkStreams } from './work-streams.ts';
