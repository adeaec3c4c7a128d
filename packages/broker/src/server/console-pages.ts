import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { gzipSync } from 'node:zlib';

interface Page {
  readonly plain: Buffer;
  readonly compressed: Buffer;
  readonly policy: string;
}

const pages = new Map<string, Page>();

/** Sends a page that packages/console has built. Pages hold no data, so everybody may get them. */
export function sendPage(
  name: 'index' | 'runbooks',
  { headers }: IncomingMessage,
  response: ServerResponse,
): void {
  const page = pages.get(name) ?? load(name);
  pages.set(name, page);
  const compresses = /\bgzip\b/.test(headers['accept-encoding'] ?? '');
  if (compresses) response.setHeader('content-encoding', 'gzip');
  response.writeHead(200, {
    'content-type': 'text/html; charset=utf-8',
    'content-security-policy': page.policy,
  });
  response.end(compresses ? page.compressed : page.plain);
}

/** The policy allows the page's own script and style, calls to this node, and nothing else. */
function load(name: string): Page {
  const plain = readFileSync(new URL(`../../dist/console/${name}.html`, import.meta.url));
  const source = (tag: string): string => {
    const content = new RegExp(`<${tag}>(.*?)</${tag}>`, 's').exec(plain.toString())?.[1];
    return content === undefined
      ? "'none'"
      : `'sha256-${createHash('sha256').update(content).digest('base64')}'`;
  };
  const policy = [
    ...['default-src', 'base-uri', 'form-action', 'frame-ancestors', 'trusted-types'].map(
      (what) => `${what} 'none'`,
    ),
    `script-src ${source('script')}`,
    `style-src ${source('style')}`,
    "connect-src 'self'",
    'img-src data:',
    "require-trusted-types-for 'script'",
  ];
  return { plain, compressed: gzipSync(plain, { level: 9 }), policy: policy.join('; ') };
}
