import { appendFileSync, readFileSync } from 'node:fs';
import { relative } from 'node:path';
import { root } from './prepare.mjs';

const SHOWN = 10;

/**
 * A reporter for vitest that prints the slowest test files. A file's time includes its imports and
 * hooks. Runs that have the same file in the variable `TEST_TIMES` print one common list.
 */
export default class SlowestFiles {
  /** @param {readonly import('vitest/node').TestModule[]} modules */
  onTestRunEnd(modules) {
    let lines = modules.map((module) => {
      const { collectDuration, duration } = module.diagnostic();
      const seconds = ((collectDuration + duration) / 1_000).toFixed(1);
      return `${seconds.padStart(7)} s  ${relative(root, module.moduleId)}\n`;
    });
    const shared = process.env['TEST_TIMES'];
    if (shared) {
      appendFileSync(shared, lines.join(''));
      lines = readFileSync(shared, 'utf8').split(/^/m);
    }
    if (lines.length < SHOWN) return;
    lines.sort((a, b) => Number.parseFloat(b) - Number.parseFloat(a));
    console.log(`The ${SHOWN} slowest files:\n${lines.slice(0, SHOWN).join('')}`);
  }
}
