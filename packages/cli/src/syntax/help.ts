/** The layout of `--help`. */
import { Command, Help, type Option } from 'commander';
import { CONNECTION_HEADING, withCommonOptions } from '../options/usage.ts';
import { EXAMPLES, type Example } from './examples.ts';

/** The commands of the top help, by task. */
export const TASKS: Readonly<Record<string, readonly string[]>> = {
  'Develop on this machine': ['dev'],
  'Send and receive messages': ['produce', 'read', 'consume', 'call', 'timer'],
  'Manage topics and subscriptions': ['topic', 'topics', 'subscription', 'route'],
  'Find and fix problems': ['status', 'doctor', 'group', 'repair', 'outbox'],
  'Operate a cluster': ['node', 'cluster', 'operation', 'backup'],
  'Control access': ['token', 'certificates', 'whoami', 'audit'],
  'Other tools': ['sqs', 'bench', 'completion'],
};

/** The top help ends with the first example of each of these. */
const FIRST_COMMANDS = ['dev', 'topic create', 'produce', 'read'];
const EXAMPLE_COLUMNS_MAX = 80;

/** Call this before the first command is added, because commands inherit the layout. */
export function configureHelp(root: Command): void {
  root.helpOption('-h, --help', 'show this help').configureHelp({
    // By default, a text that has fewer than 40 columns is not wrapped.
    minWidthToWrap: 30,
    subcommandTerm: (command) => command.name(),
    subcommandDescription: (command) =>
      command.name() === 'help' ? 'Show the help of a command.' : firstSentence(command.description()),
    optionDescription,
    formatHelp: (command, help) => {
      const body = command === root ? topHelp(root, help) : commandHelp(command, help);
      return `${body}\n${examplesText(command)}`;
    },
  });
}

/** The words that name a command, such as `topic create`. */
export const wordsOf = (command: Command): string =>
  command.parent === null ? '' : `${wordsOf(command.parent)} ${command.name()}`.trim();

/** True for `--endpoints` and the other options that only the top help describes. */
export const isConnectionOption = (option: Option): boolean => option.helpGroupHeading === CONNECTION_HEADING;

/** An example as a shell takes it: the purpose is a comment, and a long line is continued. */
export function exampleLines([purpose, line]: Example): string[] {
  // The help indents each line by two columns, and a continued line ends with two more.
  const fits = (text: string): boolean => text.length + 4 <= EXAMPLE_COLUMNS_MAX;
  const lines = [];
  let current = '';
  for (const part of line.split(/(?= --)/)) {
    if (fits(current + part)) current += part;
    else {
      lines.push(`${current} \\`);
      current = ` ${part}`;
    }
  }
  return [`# ${purpose}`, ...lines, current];
}

function topHelp(root: Command, help: Help): string {
  const list = (heading: string, rows: readonly (readonly [string, string])[], width: number): string[] => [
    heading,
    ...rows.map(([term, text]) => help.formatItem(term, width, text, help)),
    '',
  ];
  const optionList = (heading: string, options: readonly Option[]): string[] => {
    const rows = options.map((option) => [option.flags, help.optionDescription(option)] as const);
    return list(heading, rows, Math.max(...rows.map(([flags]) => flags.length)));
  };
  const commandLists = Object.entries(TASKS).flatMap(([task, names]) => {
    const commands = names.flatMap((name) => root.commands.filter((one) => one.name() === name));
    const rows = commands.map((one) => [one.name(), help.subcommandDescription(one)] as const);
    return list(`${task}:`, rows, help.longestSubcommandTermLength(root, help));
  });
  const { options } = withCommonOptions(new Command(), {});
  return [
    'Usage: seriatim <command> [options]\n',
    `${help.boxWrap(root.description(), help.helpWidth ?? EXAMPLE_COLUMNS_MAX)}\n`,
    ...commandLists,
    ...optionList(CONNECTION_HEADING, options.filter(isConnectionOption)),
    ...optionList('Options:', help.visibleOptions(root)),
    'For the options and examples of a command: seriatim <command> --help\n',
  ].join('\n');
}

/** The connection options are not hidden, so that completion and "Did you mean" still know them. */
function commandHelp(command: Command, help: Help): string {
  const own = help.visibleOptions(command).filter((option) => !isConnectionOption(option));
  // Every command has --json and --help, so they come last.
  const isCommon = ({ long }: Option): number => Number(long === '--json' || long === '--help');
  own.sort((a, b) => isCommon(a) - isCommon(b));
  const brief: Help = Object.assign(Object.create(help), { visibleOptions: () => own });
  const text = Help.prototype.formatHelp.call(brief, command, brief);
  if (!command.options.some(isConnectionOption)) return text;
  return `${text}\nFor --endpoints, --timeout, --token and the TLS options: seriatim --help\n`;
}

function examplesText(command: Command): string {
  const examples = examplesOf(command);
  if (examples.length === 0) return '';
  const texts = examples.map((example) => exampleLines(example).map((line) => `  ${line}\n`));
  return `${examples.length === 1 ? 'Example' : 'Examples'}:\n${texts.flat().join('')}`;
}

/** A command with subcommands borrows the examples of the first two. */
function examplesOf(command: Command): readonly Example[] {
  if (command.commands.length === 0) return EXAMPLES[wordsOf(command)] ?? [];
  const lenders = command.parent === null ? FIRST_COMMANDS : command.commands.slice(0, 2).map(wordsOf);
  return lenders.flatMap((words) => EXAMPLES[words]?.slice(0, 1) ?? []);
}

function optionDescription(option: Option): string {
  if (option.isBoolean()) return option.description;
  return `${option.mandatory ? 'required: ' : ''}${new Help().optionDescription(option)}`;
}

const firstSentence = (text: string): string => text.replace(/(?<=\.)\s.*/s, '');
