/** Options of an earlier release. They keep working, and the help leaves them out. */
import type { EventEmitter } from 'node:events';
import { type Command, Option } from 'commander';
import { duration, wholeNumber } from './options/usage.ts';

const ALIASES = [
  { path: ['topic', 'create'], flags: '--retention-ms <ms>', read: wholeNumber(0), means: 'retention' },
  { path: ['subscription', 'create'], flags: '--hold <time>', read: duration, means: 'lease' },
] as const;

/** Adds the old options. Each one passes its time on to the option that replaces it. */
export function addLegacyOptions(root: Command): void {
  for (const { path, flags, read, means } of ALIASES) {
    const command = path.reduce(
      (parent, name) => parent.commands.find((one) => one.name() === name) as Command,
      root,
    );
    // A command is an emitter, and sets an option by this event. Its types leave `emit` out.
    const passOn = (text: string): boolean =>
      (command as unknown as EventEmitter).emit(`option:${means}`, `${read(text)}ms`);
    command.addOption(new Option(flags).argParser(passOn).hideHelp());
  }
}
