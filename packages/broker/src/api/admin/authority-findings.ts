import type { Finding } from '@seriatim/protocol';
import { about } from '@seriatim/protocol/words';
import { finding } from './findings.ts';
import type { NodeReport } from './node-report.ts';

/** The note comes early, because a new authority must reach every client. */
const AUTHORITY_MILLISECONDS = 90 * 86_400_000;

/** Says if the authority of a node's certificate expires soon. */
export function authorityFindings({ node, authorityExpiresAt }: NodeReport, now: number): Finding[] {
  const left = (authorityExpiresAt ?? Number.POSITIVE_INFINITY) - now;
  if (left >= AUTHORITY_MILLISECONDS) return [];
  const when = left > 0 ? `expires in ${about(left)}` : 'has expired';
  const advice = 'Replace the authority on all nodes and clients. Renewing a certificate is not enough.';
  return [finding(15, `The certificate authority of node ${node} ${when}.`, advice)];
}
