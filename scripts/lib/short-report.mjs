import { appendFileSync, readFileSync } from 'node:fs';
import { relative } from 'node:path';
import { DefaultReporter } from 'vitest/node';
import { root } from './prepare.mjs';

const SHOWN = 10;

/** @typedef {import('vitest/node').TestModule} TestModule */

/** Vitest's own report, but it lists only the files that failed, and then the slowest ones. */
export default class ShortReport extends DefaultReporter {
  /**
   * @override
   * @param {TestModule} module
   */
  printTestModule(module) {
    if (module.state() === 'failed') this.log(`Failed: ${relative(root, module.moduleId)}`);
  }

  /**
   * @override
   * @param {Parameters<DefaultReporter['onTestRunEnd']>} result
   */
  onTestRunEnd(...result) {
    super.onTestRunEnd(...result);
    printSlowest(result[0]);
  }
}

/**
 * A file's time includes its imports and hooks. Runs that have the same file in the variable
 * `TEST_TIMES` print one common list.
 * @param {readonly TestModule[]} modules
 */
function printSlowest(modules) {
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
