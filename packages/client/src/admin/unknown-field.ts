import { SeriatimError } from '../contracts/error.ts';

/**
 * Sends a request. A node of an earlier release refuses a field that it does not know. The request
 * then goes again without the first of `flags` that is set, so list the newest first.
 */
export async function droppingUnknown<Request, Answer>(
  request: Request,
  flags: readonly (keyof Request)[],
  send: (request: Request) => Promise<Answer>,
): Promise<Answer> {
  try {
    return await send(request);
  } catch (error) {
    const newest = flags.find((flag) => request[flag]);
    if (newest === undefined || !isUnknownField(error)) throw error;
    return droppingUnknown({ ...request, [newest]: false }, flags, send);
  }
}

/**
 * For a request that `needs` the fields for retrying groups: throws UNSUPPORTED in place of an
 * earlier release's refusal of them.
 */
export const unsupportedIf =
  (needs: boolean, what: string) =>
  (error: unknown): never => {
    if (!needs || !isUnknownField(error)) throw error;
    throw new SeriatimError('UNSUPPORTED', `${what} needs feature level 10; upgrade the cluster`);
  };

function isUnknownField(error: unknown): boolean {
  return (
    error instanceof SeriatimError &&
    error.code === 'INVALID_REQUEST' &&
    error.message.includes('unknown field')
  );
}
