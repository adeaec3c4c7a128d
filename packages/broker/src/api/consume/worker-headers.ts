import type { Metadata } from '@grpc/grpc-js';
import { RefusalError } from '@seriatim/protocol';

/** The optional headers of a Work call. A missing one is empty. */
export interface WorkerHeaders {
  /** The worker's random id, a slash, and the stream's number. */
  readonly stream: string;
  /** How many tasks the worker can start at first. */
  readonly slots: string;
}

export function workerHeadersOf(metadata: Metadata): WorkerHeaders {
  return {
    stream: metadata.get('seriatim-worker-stream').join(),
    slots: metadata.get('seriatim-worker-slots').join(),
  };
}

/** Gives null if the header is missing. Throws INVALID_REQUEST. */
export function slotsOf({ slots }: WorkerHeaders): number | null {
  if (slots === '') return null;
  if (/^\d{1,10}$/.test(slots)) return Number(slots);
  throw new RefusalError(
    'INVALID_REQUEST',
    'the header seriatim-worker-slots is not a whole number from 0 on',
  );
}
