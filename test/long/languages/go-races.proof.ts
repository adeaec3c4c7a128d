import { expect, it } from 'vitest';
import { runWithGo } from '../../conformance/drivers/go.ts';

// A new machine first compiles the standard library and gRPC for the race detector.
it('the Go client passes its own tests with the race detector', { timeout: 900_000 }, async () => {
  expect(await runWithGo(['go', 'test', '-race', '-count=1', '.', './seriatimtest'])).toMatch(/^ok /);
});
