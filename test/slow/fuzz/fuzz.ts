import { setImmediate } from 'node:timers/promises';
import { Mutator } from './mutator.ts';
import { REFUSED, type Target } from './target.ts';

/** A run proves little unless the target accepts this share of inputs, and refuses as many. */
const SHARE_MIN = 0.02;
/** An input is a finding only if it is over a limit this many times in a row. */
const MEASUREMENTS = 5;
/** Reading the memory in use is slow, so one reading covers this many inputs. */
const BATCH_INPUTS = 64;

const millisecondsMax = (bytes: number): number => 20 + bytes / 200;
const bufferBytesMax = (bytes: number): number => 1024 * 1024 + bytes * 32;
const resultSizeMax = (bytes: number): number => 256 + bytes * 32;
const bufferBytes = (): number => process.memoryUsage().arrayBuffers;

/**
 * Feeds mutated samples to a target and returns the share that it accepted. Rejects at the first
 * finding, with the input in the message. A decoder that never returns makes the run hang.
 */
export async function fuzz(target: Target, inputs: number, seed: number): Promise<number> {
  const { stackTraceLimit } = Error;
  // A stack trace costs more than the decoding.
  Error.stackTraceLimit = 0;
  try {
    for (const sample of target.samples.map((bytes) => Buffer.from(bytes))) {
      if (!(await accepts(target, sample))) throw finding(target, sample, 'refused a sample');
    }
    const mutator = new Mutator(target.samples, seed);
    let accepted = 0;
    for (let left = inputs; left > 0; left -= BATCH_INPUTS) {
      const batch = Array.from({ length: Math.min(left, BATCH_INPUTS) }, () => mutator.next());
      accepted += await countAccepted(target, batch);
      // Callbacks that a decoder has queued would pile up without a turn of the event loop.
      await setImmediate();
    }
    const share = accepted / inputs;
    if (share >= SHARE_MIN && share <= 1 - SHARE_MIN) return share;
    throw new Error(`${target.name} is one-sided: it accepted ${accepted} of ${inputs} inputs`);
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
}

async function countAccepted(target: Target, batch: readonly Buffer[]): Promise<number> {
  const before = bufferBytes();
  let accepted = 0;
  for (const [index, bytes] of batch.entries()) {
    if (index % 2 === 0) target.fixChecksum?.(bytes);
    if (await accepts(target, bytes)) accepted++;
  }
  if (bufferBytes() - before > bufferBytesMax(0)) for (const bytes of batch) await measure(target, bytes);
  return accepted;
}

async function accepts(target: Target, bytes: Buffer): Promise<boolean> {
  const start = performance.now();
  const value = await decode(target, bytes);
  if (performance.now() - start > millisecondsMax(bytes.length)) await measure(target, bytes);
  if (value === REFUSED) return false;
  if (sizeOf(value) > resultSizeMax(bytes.length)) throw finding(target, bytes, 'gave too large a result');
  try {
    target.check?.(value, bytes);
  } catch (error) {
    throw finding(target, bytes, `accepted wrongly: ${String(error)}`);
  }
  return true;
}

async function decode(target: Target, bytes: Buffer): Promise<unknown> {
  try {
    return await target.decode(bytes);
  } catch (error) {
    if (target.refusal !== undefined && error instanceof target.refusal) return REFUSED;
    throw finding(target, bytes, `threw ${String(error)}`);
  }
}

/** Measures one input alone. It counts CPU time, so waiting for a busy machine costs nothing. */
async function measure(target: Target, bytes: Buffer): Promise<void> {
  let excess = '';
  for (let round = 0; round < MEASUREMENTS; round++) {
    const before = bufferBytes();
    const start = process.cpuUsage();
    await decode(target, bytes);
    const { user, system } = process.cpuUsage(start);
    if (bufferBytes() - before > bufferBytesMax(bytes.length)) excess = 'memory';
    else if ((user + system) / 1000 > millisecondsMax(bytes.length)) excess = 'CPU time';
    else return;
  }
  throw finding(target, bytes, `used too much ${excess}`);
}

/** Counts values, characters and bytes. */
function sizeOf(value: unknown): number {
  if (typeof value === 'string') return value.length;
  if (typeof value !== 'object' || value === null) return 1;
  if (ArrayBuffer.isView(value)) return value.byteLength;
  let size = Array.isArray(value) ? value.length : 1;
  for (const inner of Object.values(value)) size += sizeOf(inner);
  return size;
}

function finding(target: Target, bytes: Buffer, what: string): Error {
  return new Error(
    `${target.name} ${what}\ninput of ${bytes.length} bytes: ${bytes.toString('hex', 0, 512)}`,
  );
}
