import type { IncomingMessage } from 'node:http';
import type { Metadata } from '@grpc/grpc-js';
import { RefusalError } from '@seriatim/protocol';
import { ATTEMPT_HEADER, type Attempt, GIVEN_UP_MAX } from '@seriatim/protocol/attempts';

const FORM = new RegExp(`^[\\w-]{16,64}(?: \\d{1,15}){1,${1 + GIVEN_UP_MAX}}$`);

/** The attempt that a gRPC call names, if any. Throws INVALID_REQUEST for a wrong header. */
export const grpcAttempt = ({ metadata }: { readonly metadata: Metadata }): Attempt | undefined =>
  parse(metadata.get(ATTEMPT_HEADER)[0]);

/** Like {@link grpcAttempt}. */
export const httpAttempt = ({ headers }: Pick<IncomingMessage, 'headers'>): Attempt | undefined =>
  parse(headers[ATTEMPT_HEADER]);

function parse(header: unknown): Attempt | undefined {
  if (header === undefined) return undefined;
  if (typeof header !== 'string' || !FORM.test(header)) {
    const message = `the header ${ATTEMPT_HEADER} needs a token of 16 to 64 letters, digits, "-" or "_", and then 1 to ${1 + GIVEN_UP_MAX} numbers, each after one space`;
    throw new RefusalError('INVALID_REQUEST', message);
  }
  const [client = '', number, ...givenUp] = header.split(' ');
  return { client, number: Number(number), givenUp: givenUp.map(Number) };
}
