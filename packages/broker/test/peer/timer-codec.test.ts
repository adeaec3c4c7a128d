import { ByteReader, DecodeError } from '@seriatim/bytes';
import { expect, it } from 'vitest';
import { RUN_TIMERS } from '../../src/peer/timer-codec.ts';

it('refuses the detailed form for changes that the plain form can hold', () => {
  /** One change with a name, no origin, and this place. */
  const read = (place: number) =>
    RUN_TIMERS.read(new ByteReader(Uint8Array.of(2, 0, 1, 1, 116, 0, 0, 7, 0, 0, 0, 1, place)));
  expect(read(1)?.changes).toMatchObject([{ name: 't', atMs: 7, place: 1 }]);
  expect(() => read(0)).toThrow(DecodeError);
});
