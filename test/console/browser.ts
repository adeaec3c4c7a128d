import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { type Browser, chromium } from 'playwright-core';

const INSTALL_MILLISECONDS_MAX = 600_000;
const PATH = process.env['CHROMIUM'] ?? '/usr/bin/chromium';

/**
 * True if Chromium is there, or Debian's package could be installed. Otherwise this throws in
 * continuous integration, and elsewhere says so.
 */
export function hasBrowser(): boolean {
  if (existsSync(PATH)) return true;
  if (process.env['CHROMIUM'] !== undefined) throw new Error(`CHROMIUM: ${PATH} does not exist`);
  const env = { ...process.env, DEBIAN_FRONTEND: 'noninteractive' };
  const options = { env, stdio: 'pipe', timeout: INSTALL_MILLISECONDS_MAX } as const;
  try {
    execFileSync('apt-get', ['update', '-q'], options);
    execFileSync(
      'apt-get',
      ['install', '-qy', '--no-install-recommends', 'chromium', 'fonts-liberation'],
      options,
    );
    return true;
  } catch (cause) {
    const reason = 'Chromium is missing. Install it, or set CHROMIUM to the path of Chrome.';
    if (process.env['CI'] !== undefined) throw new Error(reason, { cause });
    console.warn(`\n!!! The console is NOT tested: ${reason}\n`);
    return false;
  }
}

export const openBrowser = (): Promise<Browser> => chromium.launch({ executablePath: PATH });
