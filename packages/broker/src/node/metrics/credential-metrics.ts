import type { Clock } from '@seriatim/multiraft';
import type { Security } from '../security.ts';
import { by, gauge, type PulledMetric } from './pulled-metrics.ts';

/** The metrics of what expires, and of its renewal. */
export function credentialMetrics({ tls, credentialReport }: Security, clock: Clock): PulledMetric[] {
  const renewals = [
    gauge(
      'seriatim_credentials_refused',
      'Settings whose files of credentials are not valid now. The node uses their earlier content.',
      () => credentialReport().refused.length,
    ),
    gauge(
      'seriatim_next_secrets',
      'How many of the cluster secret and the admin token have a successor that the node also accepts.',
      () => {
        const { secrets, hasNextAdminToken } = credentialReport();
        return Number(secrets.length > 1) + Number(hasNextAdminToken);
      },
    ),
  ];
  if (tls === null) return renewals;
  const until = (time: number): number => Math.floor((time - clock.wallTime()) / 1_000);
  return [
    ...renewals,
    gauge('seriatim_certificate_remaining_seconds', 'Time until the certificate of this node expires.', () =>
      until(tls.certificates().expiresAt),
    ),
    gauge(
      'seriatim_authority_remaining_seconds',
      "Time until the authority of this node's certificate expires.",
      () => until(tls.certificates().authorityExpiresAt),
    ),
    gauge(
      'seriatim_client_certificate_remaining_seconds',
      "Time until a client's certificate or its authority expires, for the 20 identities with the least time.",
      by(['identity'], () =>
        credentialReport().clients.map(({ name, expiresAt }) => [{ identity: name }, until(expiresAt)]),
      ),
    ),
  ];
}
