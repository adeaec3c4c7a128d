import { statSync } from 'node:fs';
import { readTextFile } from '@seriatim/protocol/text';

const REREAD_MILLISECONDS = 500;

/**
 * Gives the newest token of a file. The first call throws if there is none. Later calls keep the
 * last token while the file is missing or not valid, because it might be in the middle of a change.
 */
export function tokenFile(path: string): () => string {
  let token: string | undefined;
  let readAt = performance.now();
  return () => {
    token ??= readToken(path);
    if (performance.now() - readAt < REREAD_MILLISECONDS) return token;
    readAt = performance.now();
    try {
      // A pipe can be read only once.
      if (statSync(path).isFile()) token = readToken(path);
    } catch {
      // The last token stays.
    }
    forgetPipe();
    return token;
  };
}

function readToken(path: string): string {
  const token = readTextFile(path).trim();
  forgetPipe();
  if (/^[!-~]+$/.test(token)) return token;
  throw new Error(`--token-file: ${path} must hold one token, and nothing else`);
}

/** While Node's last `stat` was that of a pipe, `require` follows no links, and misses packages. */
function forgetPipe(): void {
  statSync('/');
}
