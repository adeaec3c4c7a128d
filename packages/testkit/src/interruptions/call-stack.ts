/** Finds the product's code on the call stack: in sources, in built files, and in a bundle. */
import { readFileSync } from 'node:fs';

const FRAMES_MAX = 24;
const FRAME = /^\s*at (?:async )?(?:(.*?) \()?(.+?):(\d+):\d+\)?$/;
const PRODUCT_FILE = /\b(broker|multiraft)\/(?:src|dist)\/(.+)\.[jt]s$/;

export interface Frame {
  /** Such as `broker/partition/leader/leader`. */
  readonly file: string;
  /** In the file that runs. */
  readonly line: number;
  /** The function without its class. Empty if it has no name. */
  readonly name: string;
  /** True for a function that only awaits the inner ones. */
  readonly isWaiting: boolean;
}

/** The source file of each line, by the URL of a bundle. */
const bundles = new Map<string, readonly string[]>();

/** The frames of the packages `broker` and `multiraft`, the innermost first. */
export function callStack(): Frame[] {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = FRAMES_MAX;
  const { stack = '' } = new Error();
  Error.stackTraceLimit = stackTraceLimit;
  return stack.split('\n').flatMap((text) => {
    const [, called = '', url = '', line] = FRAME.exec(text) ?? [];
    const file = productFile(url.endsWith('/bundle.mjs') ? (sourcesOf(url)[Number(line) - 1] ?? '') : url);
    const name = called.replace(/ \[as .*/, '').replace(/.*[. ]/, '');
    return file === undefined
      ? []
      : { file, line: Number(line), name, isWaiting: text.includes(' at async ') };
  });
}

/** See {@link Frame.file}. Undefined for a path in another package. */
export function productFile(path: string): string | undefined {
  return PRODUCT_FILE.exec(path.replaceAll('\\', '/'))?.slice(1).join('/');
}

/** In a bundle, a comment with its path comes before the code of each file. */
function sourcesOf(url: string): readonly string[] {
  const known = bundles.get(url);
  if (known !== undefined) return known;
  const sources: string[] = [];
  for (const line of readFileSync(new URL(url), 'utf8').split('\n'))
    sources.push(line.startsWith('// ') ? line : (sources.at(-1) ?? ''));
  bundles.set(url, sources);
  return sources;
}
