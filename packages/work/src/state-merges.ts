import { Buffer, isUtf8 } from 'node:buffer';
import { mergeState, parseTree } from '@seriatim/client/internal';
import {
  type MergedState,
  type MergeStatesRequest,
  type MergeStatesResponse,
  RefusalError,
  STATE_BYTES_MAX,
  type StateMerge,
} from '@seriatim/protocol';

const MERGES_MAX = 256;
const REQUEST_BYTES_MAX: number = 512 * 1024;
/** A type adds its defaults, so it can write a stored state with more bytes. */
const READ_BYTES_MAX: number = 4 * STATE_BYTES_MAX;

/** The call MergeStates, which runs the SDK's merge for the other clients. Throws INVALID_REQUEST. */
export function mergeStates({ merges }: MergeStatesRequest): MergeStatesResponse {
  const bytes = merges.reduce(
    (sum, { stored, read, state }) => sum + stored.length + read.length + state.length,
    0,
  );
  if (merges.length > MERGES_MAX || bytes > REQUEST_BYTES_MAX) {
    const limits = `the limits are ${MERGES_MAX} and ${REQUEST_BYTES_MAX}`;
    throw new RefusalError(
      'INVALID_REQUEST',
      `the request has ${merges.length} merges with ${bytes} bytes; ${limits}`,
    );
  }
  return { results: merges.map(resultOf) };
}

function resultOf(merge: StateMerge): MergedState {
  try {
    // Parsing costs more than most merges. A type refuses a first result that is made of bad JSON.
    if (merge.verdicts.length > 0) checkJson(merge);
    return nextResult(merge);
  } catch (error) {
    // A parser's text would quote the state.
    const problem = error instanceof SyntaxError ? 'a state is not JSON' : (error as Error).message;
    return { state: Buffer.alloc(0), last: false, problem };
  }
}

/** The node keeps nothing between calls, so it goes through the earlier trials again. */
function nextResult({ stored, read, state, verdicts }: StateMerge): MergedState {
  const reading = {
    stored: parseTree(textOf(stored, 'the stored state', STATE_BYTES_MAX)),
    read: parseTree(textOf(read, 'the state as it was read', READ_BYTES_MAX)),
  };
  const merge = mergeState([reading], parseTree(textOf(state, 'the new state', STATE_BYTES_MAX)));
  let next = merge.next();
  for (const isAlike of verdicts) {
    if (next.done === true)
      throw new Error("the state's type does not read the new state as the step gave it");
    next = merge.next(isAlike ? 0 : Infinity);
  }
  const json = next.done === true ? next.value : next.value.json();
  return { state: Buffer.from(json ?? ''), last: next.done === true || next.value.isLast, problem: '' };
}

function checkJson({ stored, read, state }: StateMerge): void {
  for (const bytes of [stored, read, state]) JSON.parse(Buffer.from(bytes).toString());
}

function textOf(bytes: Uint8Array, subject: string, bytesMax: number): string {
  if (bytes.length > bytesMax)
    throw new Error(`${subject} has ${bytes.length} bytes; the limit is ${bytesMax}`);
  if (bytes.length === 0 || !isUtf8(bytes)) throw new Error(`${subject} is not JSON in UTF-8`);
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString();
}
