import type { ClientClock } from '../contracts/ports.ts';

/** Makes a unique text of 32 random hexadecimal digits. */
export function randomWord(clock: ClientClock): string {
  const parts = [0, 1, 2, 3].map(() => Math.floor(clock.random() * 0x1_0000_0000));
  return parts.map((part) => part.toString(16).padStart(8, '0')).join('');
}
