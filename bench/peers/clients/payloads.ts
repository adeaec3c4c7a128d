/** The groups and the JSON that the loads send. */
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { randomBelow } from '../../../test/support/random.mjs';
import { KNOWN_GROUPS } from '../rows.ts';
import type { Message } from './topic.ts';

/** More than a bulk load has in flight. */
const ORDERS = 40_000;
const ORDER_BYTES = 200;
const WORDS = ['please', 'leave', 'parcel', 'at', 'the', 'door', 'gift', 'call', 'before', 'noon'];
/** A prime, so that the messages visit all groups, and not in the order of their creation. */
const GROUP_STEP = 7_919;

export const knownGroup = (number: number, groups: number): string => `g${(number * GROUP_STEP) % groups}`;

/** Events of 200 bytes of JSON in the known groups, with fixed names and random ids. */
export function madeUpOrders(): Message[] {
  return Array.from({ length: ORDERS }, (_, number) => {
    const group = knownGroup(number, KNOWN_GROUPS);
    const order = {
      group,
      id: randomUUID(),
      at: Date.now() + 37 * number,
      customer: randomUUID(),
      cents: randomBelow(100_000),
      currency: 'EUR',
      note: '',
    };
    const room = ORDER_BYTES - JSON.stringify(order).length;
    while (order.note.length < room) order.note += `${WORDS[randomBelow(WORDS.length)]} `;
    order.note = order.note.slice(0, room);
    return { group, value: Buffer.from(JSON.stringify(order)) };
  });
}

/** Each line of the file is a message: a JSON object with a `group`. The file may be gzipped. */
export function jsonMessages(file: string): Message[] {
  const bytes = file.endsWith('.gz') ? gunzipSync(readFileSync(file)) : readFileSync(file);
  return bytes
    .toString()
    .trimEnd()
    .split('\n')
    .map((line, at) => {
      const group = groupOf(line);
      if (typeof group !== 'string' || group === '') {
        throw new Error(`Line ${at + 1} of ${file} must be a JSON object with a text in "group".`);
      }
      return { group, value: Buffer.from(line) };
    });
}

function groupOf(line: string): unknown {
  try {
    return JSON.parse(line).group;
  } catch {
    return undefined;
  }
}
