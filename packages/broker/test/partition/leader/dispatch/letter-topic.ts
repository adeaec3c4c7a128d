import { isDeepStrictEqual } from 'node:util';
import type { DeadLetter, DeadLetterResult } from '../../../../src/contracts/consume.ts';

/** A dead-letter topic that takes the letters of one producer as RunChecker would. */
export class LetterTopic {
  /** Producer's sequence, group and sequence of each. */
  readonly stored: string[] = [];
  #last: DeadLetter | null = null;
  /** The group is forgotten, and its writers with it. */
  forget(): void {
    this.#last = null;
  }

  answer({ probe, ...letter }: DeadLetter): DeadLetterResult {
    const last = this.#last;
    const expected = (last?.producerSequence ?? 0) + 1;
    const { producerSequence: sequence, group, origin } = letter;
    if (last !== null && isDeepStrictEqual(last, letter)) return { type: 'stored' };
    if (sequence !== expected) {
      return {
        type: 'refused',
        code: last !== null && sequence > expected ? 'SEQUENCE_GAP' : 'WRITER_UNKNOWN',
      };
    }
    if (probe === true) return { type: 'refused', code: 'SEQUENCE_CONFLICT' };
    this.#last = letter;
    this.stored.push(`${sequence}: ${group}${origin.sequence}`);
    return { type: 'stored' };
  }
}
