/** Tokens: the check of their text, and the way from an application's supplier into each call. */
import type { EventEmitter } from 'node:events';
import { CallCredentials, Metadata, type ServiceError, status } from '@grpc/grpc-js';
import { SeriatimError, UnreachableError } from '../contracts/error.ts';
import { reasonOf } from '../contracts/reason.ts';

/**
 * Gives the token for one call or stream. It is asked often, so it should cache the token.
 *
 * To replace a token without an error, first return the new token, and only then revoke the old
 * one. If the function throws, the client retries until the request's timeout, and then fails with
 * PEER_UNREACHABLE.
 */
export type TokenSupplier = () => string | Promise<string>;

/** The supplier gave no token, so the call or stream has sent nothing. */
export class SupplierError extends UnreachableError {}

/** gRPC passes on only the text of a supplier's error. */
const FAILED = 'the token supplier failed: ';

/** Streams that the node had accepted have ended with these errors. */
const lateErrors = new WeakSet<object>();

/** The headers that carry a token. An empty token means none. Throws INVALID_ARGUMENT. */
export function tokenHeaders(given: string): Metadata {
  const token = given.trim();
  // Check the token here, because gRPC would show an invalid token in its error message.
  if (!/^[!-~]*$/.test(token))
    throw new SeriatimError('INVALID_ARGUMENT', 'token: it has spaces or characters outside ASCII');
  const metadata = new Metadata();
  if (token !== '') metadata.set('authorization', `Bearer ${token}`);
  return metadata;
}

/** Asks `supplier` for each call. */
export function suppliedCredentials(supplier: TokenSupplier): CallCredentials {
  const ask = async (): Promise<Metadata> => {
    const token: unknown = await supplier();
    if (typeof token !== 'string') throw new Error('its result is no string');
    return tokenHeaders(token);
  };
  return CallCredentials.createFromMetadataGenerator((_call, done) => {
    ask().then(
      (metadata) => done(null, metadata),
      (error) => done(new Error(FAILED + reasonOf(error))),
    );
  });
}

/** Lets {@link supplierTrouble} know whether the node has accepted the token of this stream. */
export function watchAcceptance(stream: EventEmitter): void {
  stream.once('metadata', () => stream.prependOnceListener('error', (error) => lateErrors.add(error)));
}

/** Gives a retryable error if the supplier's next token can help. */
export function supplierTrouble(error: ServiceError): UnreachableError | undefined {
  // The stream has outlived its token. If the next one is refused too, that error counts.
  if (error.code === status.UNAUTHENTICATED && lateErrors.has(error))
    return new UnreachableError('PEER_UNREACHABLE', error.details, { outcome: 'unknown', cause: error });
  const at = error.code === status.UNKNOWN ? error.details.indexOf(FAILED) : -1;
  return at < 0 ? undefined : new SupplierError('PEER_UNREACHABLE', error.details.slice(at));
}
