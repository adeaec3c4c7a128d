import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { Postpone } from '../../src/contracts/postpone.ts';
import { RejectMessage } from '../../src/contracts/reject-message.ts';
import { ANY_JSON } from '../../src/typed/schema-check.ts';
import { TypedConsumer } from '../../src/typed/typed-consumer.ts';
import { setUpSteps, stored } from './steps/step-setup.ts';

describe.each([
  [false, false],
  [false, true],
  [true, false],
  [true, true],
])('typed: %s, steps: %s', (isTyped, steps) => {
  it.each([
    ['a Postpone', 1, () => new Postpone('1m')],
    ['a promised rejection', 1, async () => new RejectMessage('never')],
    ['another object', 0, () => ({})],
  ])('acknowledges if a handler returns %s; warnings: %i', async (_what, count, handler) => {
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    const { consumer, deliver, rows } = setUpSteps();
    const plain = consumer({ steps });
    const member = isTyped ? new TypedConsumer(plain, ANY_JSON, ANY_JSON, ANY_JSON) : plain;
    void member.run(handler);
    await deliver(steps ? stored() : null, ['1', '2']);
    expect(rows().at(-1)).toBe('ack 2');
    expect(warn.mock.calls).toMatchObject(
      Array(count).fill([expect.any(String), { code: 'SERIATIM_NOT_THROWN' }]),
    );
  });
});
