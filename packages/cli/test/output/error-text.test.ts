import { SeriatimError } from '@seriatim/client';
import { expect, it } from 'vitest';
import { errorText } from '../../src/output/error-text.ts';

it('names the majority and where to look before it suggests a new cluster', () => {
  const text = errorText(new SeriatimError('PEER_UNREACHABLE', 'cannot connect'), false);
  expect(text).toMatch(/majority.*log.*seriatim dev/s);
});
