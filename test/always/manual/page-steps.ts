/** Reads what a page tells its reader to do. docs/internals/writing-the-manual.md has the rules. */

export interface Command {
  readonly type: 'command';
  /** For the shell, without the comment at its end. */
  readonly text: string;
  /** The lines that the page shows as its output. */
  readonly output: readonly string[];
  /** A number is the exit code. The reader ends an `interrupted` command with Ctrl-C. */
  readonly end: number | 'interrupted' | 'never';
  /** The reader may have to repeat it, until it prints that output. */
  readonly mayRepeat: boolean;
}

export type PageStep =
  | Command
  | { readonly type: 'file'; readonly name: string; readonly text: string }
  | { readonly type: 'snippet'; readonly text: string }
  | { readonly type: 'output'; readonly command: string; readonly output: readonly string[] }
  | { readonly type: 'interrupt'; readonly command: string }
  | { readonly type: 'varies'; readonly pattern: RegExp }
  | { readonly type: 'tested elsewhere'; readonly test: string };

/** A code block with the note above it, or a note alone. */
const PARTS = /^(?:<!-- (?<note>.+) -->\n)?```(?<info>.*)\n(?<body>[\s\S]*?)^```$|^<!-- (?<alone>.+) -->$/gm;

/** Throws if the page has a code block that no test would run. */
export function stepsOf(page: string): PageStep[] {
  if (/^ +```/m.test(page)) throw new Error('an indented code block would not be run');
  if (/\n\n {4}\S/.test(page.replace(PARTS, ''))) throw new Error('a code block needs a fence');
  return [...page.matchAll(PARTS)].flatMap(({ groups = {} }) => {
    const { note = '', info = '', body = '', alone } = groups;
    return alone === undefined ? stepsOfBlock(note, info, body) : [stepOfNote(alone)];
  });
}

function stepOfNote(note: string): PageStep {
  const [, kind, argument = ''] = /^(Ctrl-C|varies): (.+)$/.exec(note) ?? [];
  if (kind === 'Ctrl-C') return { type: 'interrupt', command: argument };
  if (kind === 'varies') return { type: 'varies', pattern: new RegExp(argument, 'g') };
  throw new Error(`unknown note "${note}"`);
}

function stepsOfBlock(note: string, info: string, body: string): PageStep[] {
  const [, kind, argument = ''] = /^(tested in|output of|repeat)(?:: (.+))?$/.exec(note) ?? [];
  if (note !== '' && kind === undefined) return [stepOfNote(note), ...stepsOfBlock('', info, body)];
  if (kind === 'tested in') return [{ type: 'tested elsewhere', test: argument }];
  if (kind === 'output of') return [{ type: 'output', command: argument, output: body.split('\n') }];
  const [language, name = /^(?:\/\/|#) ([\w./-]+\.\w+)\n/.exec(body)?.[1]] = info.split(' ');
  if (name !== undefined) return [{ type: 'file', name, text: body }];
  if (language === 'console') return commandsOf(body, kind === 'repeat');
  if (language === 'js' || language === 'ts') return [{ type: 'snippet', text: body }];
  if (language === 'mermaid') return [];
  throw new Error(`no test runs this block:\n${body}`);
}

function commandsOf(block: string, mayRepeat: boolean): Command[] {
  const [before, ...parts] = block.replaceAll('\\\n', '').split(/^\$ /m);
  if (before !== '') throw new Error(`this block does not begin with a command:\n${block}`);
  return parts.map((part) => {
    const [line = '', ...lines] = part.trimEnd().split('\n');
    const [text = '', comment = ''] = line.split(/ +# /);
    const output = lines.filter((one) => one !== '^C');
    const end = lines.includes('^C') ? 'interrupted' : endIn(comment);
    return { type: 'command', text, output, end, mayRepeat };
  });
}

function endIn(comment: string): Command['end'] {
  if (comment.includes('keeps running')) return 'never';
  return Number(/exit code (\d+)/.exec(comment)?.[1] ?? 0);
}
