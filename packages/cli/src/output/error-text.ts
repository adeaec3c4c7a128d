import type { SeriatimError, SeriatimErrorCode } from '@seriatim/client';

/** What to do next, by the code of the error. */
const ADVICE: Partial<Record<SeriatimErrorCode, string>> = {
  PEER_UNREACHABLE: [
    'A node that has just started answers only when a majority of the nodes run.',
    'Its log says what it waits for.',
    '`npx seriatim dev` starts a node here; --endpoints names another cluster.',
  ].join('\n'),
  UNAUTHENTICATED: 'Set SERIATIM_TOKEN to a valid token, or give --tls-certificate and --tls-key.',
  PERMISSION_DENIED: '`npx seriatim whoami` shows your rights.',
  UNKNOWN_TOPIC: '`npx seriatim topic list` shows all topics.',
  UNKNOWN_SUBSCRIPTION: '`npx seriatim subscription list` shows all subscriptions.',
  GROUP_NOT_PARKED:
    '`npx seriatim group explain` shows what the group does. A message that still fails parks it after --retry-for (default: 1h), or else after --max-deliveries failures.',
  UNKNOWN_GROUP: '`npx seriatim route list TOPIC --prefix TEXT` shows groups.',
};

/**
 * Says why a command failed. If the command `changes` something, the text also says whether it may
 * have done so. An `obstacle` is the known reason why no node can be reached. It replaces the
 * general advice for that error.
 */
export function errorText(error: unknown, changes: boolean, obstacle?: string): string {
  if (!isSeriatimError(error)) return `error: ${error instanceof Error ? error.message : String(error)}`;
  const { code, message, outcome } = error;
  const applied = outcome === 'unknown' ? 'It may have been done all the same.' : 'Nothing was changed.';
  const advice = (code === 'PEER_UNREACHABLE' ? obstacle : undefined) ?? ADVICE[code];
  const more = [changes && applied, advice].filter((text) => typeof text === 'string');
  return [`error: ${code}: ${message}`, ...more].join('\n');
}

/** Compares names, so that the client need not be loaded to print an error. */
const isSeriatimError = (error: unknown): error is SeriatimError =>
  error instanceof Error && error.name === 'SeriatimError';
