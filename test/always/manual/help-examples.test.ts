/** Runs each example of `seriatim … --help`, as the help prints it. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { NODE_IN_MEMORY } from './help-examples/node-in-memory.ts';
import { ONE_NODE } from './help-examples/one-node.ts';
import { printedExamples, runScenario } from './help-examples/scenario.ts';
import { SECURED_CLUSTER } from './help-examples/secured-cluster.ts';

const examples = await printedExamples();

// The examples name files in the current directory.
const earlier = process.cwd();
const directory = mkdtempSync(join(tmpdir(), 'seriatim-examples-'));
beforeAll(() => process.chdir(directory));
afterAll(() => {
  process.chdir(earlier);
  rmSync(directory, { recursive: true });
});

it('has one trial for each example, and one example or more for each command', () => {
  const tried = [ONE_NODE, SECURED_CLUSTER, NODE_IN_MEMORY].flatMap(({ trials }) => Object.keys(trials));
  expect(tried.sort()).toEqual([...examples.keys()].sort());
  expect([...examples].filter(([, line]) => line === '')).toEqual([]);
});

it.concurrent('runs the examples for one node', (test) => runScenario(ONE_NODE, examples, test));

it.concurrent('runs the examples for a secured cluster', (test) =>
  runScenario(SECURED_CLUSTER, examples, test));

// This one replaces the transport of all clients in the process, so it runs alone.
it('runs the examples for a node in memory', (test) => runScenario(NODE_IN_MEMORY, examples, test));
