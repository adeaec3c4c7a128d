/** Derives the types of commands and answers from commands.ts, and applies commands. */
import type { Index } from '@seriatim/raft';
import * as commands from './commands.ts';
import { FENCED_MESSAGE, type Fencing } from './fence-table.ts';
import type { MetaTables } from './meta-tables.ts';
import { refused } from './model.ts';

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
export function executeCommand(tables: MetaTables, command: MetaCommand & Fencing, index: Index): MetaResult {
  const { type, attempts, fences, ...fields } = command;
  if (fences !== undefined) tables.fences.add(fences);
  if (attempts !== undefined && tables.fences.hasAny(attempts)) return refused('DEADLINE', FENCED_MESSAGE);
  const execute = COMMANDS[type] as (tables: MetaTables, fields: object, index: Index) => MetaResult;
  return execute(tables, fields, (index + tables.next.epochOffset) as Index);
}
