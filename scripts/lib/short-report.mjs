import { relative } from 'node:path';
import { DefaultReporter } from 'vitest/node';
import { root } from './prepare.mjs';

/** `.ci/run` sets the variable, to show what each file of its list costs. */
const SHOWN = Number(process.env['SLOWEST_FILES'] ?? 10);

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
 * A file's time includes its imports and hooks.
 * @param {readonly TestModule[]} modules
 */
function printSlowest(modules) {
  const lines = modules.map((module) => {
    const { collectDuration, duration } = module.diagnostic();
    const seconds = ((collectDuration + duration) / 1_000).toFixed(1);
    return `${seconds.padStart(7)} s  ${relative(root, module.moduleId)}\n`;
  });
  if (lines.length < 2) return;
  lines.sort((a, b) => Number.parseFloat(b) - Number.parseFloat(a));
  console.log(`The slowest files:\n${lines.slice(0, SHOWN).join('')}`);
}
