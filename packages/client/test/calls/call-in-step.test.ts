import { setImmediate } from 'node:timers/promises';
import { expect, it, onTestFinished, vi } from 'vitest';

/** Loads the module afresh, because it warns once in a process. */
async function setUp() {
  vi.resetModules();
  const module = await import('../../src/calls/call-in-step.ts');
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  return { ...module, warn, call: (now = 0) => module.warnIfInStep({ now: () => now }) };
}

const ignore = (): void => {};

async function later(call: () => void, depth: number): Promise<void> {
  await (depth === 0 ? setImmediate() : later(call, depth - 1));
  if (depth === 0) call();
}

it.each<[string, (call: () => void) => Promise<unknown>]>([
  ['at once', async (call) => call()],
  ['in a deep function', (call) => later(call, 20)],
  ['in then', (call) => setImmediate().then(call)],
  ['in Promise.all', (call) => Promise.all([later(call, 0), later(call, 0)])],
])('warns once if a step calls %s', async (_name, handler) => {
  const { runStep, awaitStep, call, warn } = await setUp();
  const before = [Error.prepareStackTrace, Error.stackTraceLimit];
  await awaitStep(runStep(handler, call, null), ignore, ignore);
  expect(warn.mock.calls).toEqual([[expect.stringContaining('step.emit'), 'SeriatimWarning']]);
  expect([Error.prepareStackTrace, Error.stackTraceLimit]).toEqual(before);
});

it('does not warn about a call after a step has failed', async () => {
  const { runStep, awaitStep, call, warn } = await setUp();
  expect(() => runStep(() => JSON.parse('{'), null, null)).toThrow();
  await awaitStep(Promise.reject(new Error('no')), ignore, () => call());
  expect(warn).not.toHaveBeenCalled();
});

it('takes a limited number of traces, and only while a step is pending', async () => {
  const { awaitStep, call } = await setUp();
  const capture = vi.spyOn(Error, 'captureStackTrace');
  onTestFinished(() => capture.mockRestore());
  const step = awaitStep(Promise.resolve(), ignore, ignore);
  for (let now = 0; now < 2_000; now++) call(now);
  await step;
  call(5_000);
  expect(capture.mock.calls.length).toBe(200);
});
