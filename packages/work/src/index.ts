export type { Admission, WorkHost } from './ports.ts';
export { WORK_STREAMS_MAX, WorkStreams } from './work-streams.ts';
