import { existsSync } from 'node:fs';
import { type Browser, chromium } from 'playwright-core';
import { findProgram, missingTool } from './tools.ts';

/** Starts the browser that CHROMIUM names, or else the `chromium` on the PATH. */
export function openBrowser(): Promise<Browser> {
  const executablePath = process.env['CHROMIUM'] ?? findProgram('chromium');
  if (!existsSync(executablePath)) throw missingTool(`Chromium, but CHROMIUM is ${executablePath}`);
  return chromium.launch({ executablePath });
}
