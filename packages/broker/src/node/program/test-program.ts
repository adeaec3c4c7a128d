/** The process of `seriatim dev --test-clock`. */
import { guardStandardStreams } from '../../runtime/line-output.ts';
import { loadConfig } from '../config/config.ts';
import { TestClock } from '../testing/test-clock.ts';
import type { TestData } from '../testing/test-data.ts';
import { TestNode } from '../testing/test-node.ts';
import { run } from './main.ts';
import type { NodeOutput } from './output.ts';

/**
 * Makes this process a test node, and resolves with its address when it serves. It stops on SIGINT
 * and SIGTERM, and when `ended` aborts. Rejects with a ConfigError.
 *
 * It reads no variables and no configuration file, because those may describe a real node.
 */
export async function serveTestNode(
  flags: readonly string[],
  data: TestData,
  output: NodeOutput,
  ended: AbortSignal,
): Promise<string> {
  guardStandardStreams();
  const config = loadConfig({ arguments: [...flags, '--data-directory', data.directory], environment: {} });
  const clock = new TestClock(data.aheadMilliseconds, data.saveAhead);
  let address = '';
  await run(config, output, {
    ended,
    start: async (options) => {
      const node = await TestNode.start({ ...options, clock });
      address = node.address;
      return node;
    },
  });
  return address;
}
