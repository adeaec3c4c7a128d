// The command line as a function, for tests and other programs.

export type { Terminal } from './output/terminal.ts';
export { run } from './program.ts';
