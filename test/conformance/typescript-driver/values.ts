/** Turns the fields of commands into the SDK's values. */
import { z } from 'zod';
import type { Send, TimerChange } from '../driver-protocol.ts';

/** The type of all JSON values. */
export const COUNT = z.object({ n: z.int() });

export const countIn = (json: string): z.infer<typeof COUNT> => COUNT.parse(JSON.parse(json));

export const listed = (headers: Send['headers'] = {}) =>
  Object.entries(headers).map(([name, value]) => ({ name, value }));

export const timerOf = ({ cancel, afterMs, atMs, value = '', headers }: TimerChange) =>
  cancel ? null : { after: afterMs, at: atMs, value, headers: listed(headers) };
