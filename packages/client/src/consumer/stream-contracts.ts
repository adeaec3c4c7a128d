export type { ConsumerStreamsListener } from './consumer-streams.ts';
