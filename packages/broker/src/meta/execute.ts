/** Derives the types of commands and answers from commands.ts, and applies commands. */
import type { Index } from '@seriatim/raft';
import * as commands from './commands.ts';
import type { MetaTables } from './meta-tables.ts';

type Commands = typeof commands;
const COMMANDS: Commands = commands;

/** Everything that changes the meta state. */
export type MetaCommand = {
  [Type in keyof Commands]: { readonly type: Type } & Parameters<Commands[Type]>[1];
}[keyof Commands];

/** What an applied command answers its proposer. */
export type MetaResult<Command extends MetaCommand = MetaCommand> = ReturnType<Commands[Command['type']]>;

/** Whether this program knows commands of this type. */
export const isCommandType = (type: string): boolean => Object.hasOwn(COMMANDS, type);

/**
 * Applies one command; the same command at the same state gives the same state and answer on every
 * replica.
 */
export function executeCommand(tables: MetaTables, command: MetaCommand, index: Index): MetaResult {
  const { type, ...fields } = command;
  const execute = COMMANDS[type] as (tables: MetaTables, fields: object, index: Index) => MetaResult;
  return execute(tables, fields, (index + tables.next.epochOffset) as Index);
}
