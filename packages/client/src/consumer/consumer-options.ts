export type { ConsumerOptions, RunOptions } from './consumer-config.ts';
