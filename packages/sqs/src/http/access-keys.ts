import { SeriatimError } from '@seriatim/client';
import type { ClientClock } from '@seriatim/client/internal';
import { allows, RIGHTS, type Right } from '@seriatim/protocol/grants';
import { SqsError } from '../sqs-error.ts';
import { cached } from './monitor.ts';

const SECRET_LENGTH_MIN = 16;
/** A key works at most this long after its token was revoked. */
const GRANTS_MILLISECONDS = 5_000;
/** An action needs one of these rights on its queue. All other actions need `admin`. */
const NEEDS: readonly (readonly [RegExp, readonly Right[]])[] = [
  [/^SendMessage/, ['produce']],
  [/^(?:Receive|Delete|Change)Message/, ['consume']],
  [/^(?:Get|List)/, RIGHTS],
];

/** By access key id: a secret, or a secret with the token whose rights the key has. */
export type AccessKeys = Readonly<
  Record<string, string | { readonly secret: string; readonly token: string }>
>;
/** Asks the cluster for the grants of a token. */
export type GrantsOf = (token: string) => Promise<readonly string[]>;
export interface AccessKey {
  readonly secret: string;
  readonly grants: () => Promise<readonly string[]>;
}

/** For a caller without a token. Only the endpoint's own token limits it. */
export const allGrants: AccessKey['grants'] = async () => ['admin:*'];

/** Checks the keys. Throws INVALID_ARGUMENT, whose message shows nothing of a key. */
export function keyTable(keys: AccessKeys, clock: ClientClock, grantsOf?: GrantsOf): Map<string, AccessKey> {
  const wrong = (why: string): Error => new SeriatimError('INVALID_ARGUMENT', `access keys: ${why}`);
  const entries = Object.entries(keys).map(([id, key], at): [string, AccessKey] => {
    const secret = typeof key === 'string' ? key : key?.secret;
    if (typeof secret !== 'string' || secret.length < SECRET_LENGTH_MIN) {
      throw wrong(`key ${at + 1} needs a "secret" of at least ${SECRET_LENGTH_MIN} characters`);
    }
    if (typeof key === 'string') return [id, { secret, grants: allGrants }];
    // A misspelled field must not give a key all rights.
    if (typeof key.token !== 'string' || !/^[!-~]+$/.test(key.token.trim()) || grantsOf === undefined) {
      throw wrong(`key ${at + 1} needs a "token" from \`seriatim token create\``);
    }
    return [id, { secret, grants: cached(clock, GRANTS_MILLISECONDS, () => grantsOf(key.token)) }];
  });
  if (entries.length === 0) throw wrong('give at least one');
  return new Map(entries);
}

/** Throws `AccessDenied` unless the grants allow the action on the queue. */
export function authorize(grants: readonly string[], action: string, queue: string): void {
  const rights = NEEDS.find(([actions]) => actions.test(action))?.[1] ?? ['admin'];
  if (allows(grants, { rights, topic: queue })) return;
  const wanted = rights.map((right) => `${right}:${queue.slice(0, 100)}`).join(' or ');
  throw new SqsError('AccessDenied', `the token of this access key needs the grant ${wanted}`);
}

/** True if listings show the queue to a caller with these grants. */
export const sees = (grants: readonly string[], topic: string): boolean =>
  allows(grants, { rights: RIGHTS, topic });
