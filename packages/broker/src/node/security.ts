import { BlockList, isIPv6 } from 'node:net';
import type { Clock } from '@seriatim/multiraft';
import { decodePem } from '@seriatim/protocol';
import { AuditLog } from '../access/audit-log.ts';
import { Guard } from '../access/guard.ts';
import type { CredentialReport } from '../contracts/credentials.ts';
import { parseCertificates } from '../net/certificates.ts';
import type { TlsOptions } from '../net/tls-gate.ts';
import { WatchedFiles } from '../net/watched-files.ts';
import { openFilesMax } from '../runtime/descriptors.ts';
import type { Logger } from '../runtime/log.ts';
import type { StopList } from '../runtime/stop-list.ts';
import type { NodeConfig } from './config/config.ts';
import { NodeSecrets } from './node-secrets.ts';

/** What protects the ports of a node. */
export interface Security {
  readonly audit: AuditLog;
  readonly guard: Guard;
  /** Null: all ports speak plain text. */
  readonly tls: TlsOptions | null;
  /** Call it when the data directory is open, because the secret may be created there. */
  readonly watchClusterSecret: NodeSecrets['watchClusterSecret'];
  readonly credentialReport: () => CredentialReport;
}

/** Reads the node's certificates and bootstrap token, and keeps them up to date. */
export async function openSecurity(
  { config, clock, log }: { readonly config: NodeConfig; readonly clock: Clock; readonly log: Logger },
  stops: StopList,
): Promise<Security> {
  let nextFileReadAt = clock.wallTime();
  const watched = new WatchedFiles(clock, (paths, reason) => {
    if (paths.some((path) => path.endsWith('.next'))) nextFileReadAt = clock.wallTime();
    if (reason === null) log.info({ paths }, 'new credentials are in use');
    else log.warn({ paths, reason }, 'the new credentials are not valid; the old ones stay in use');
  });
  stops.add('credentials', () => watched.stop());
  const { adminTokenFile, nodeId, tls: files } = config;
  const audit = new AuditLog(nodeId, clock, ({ timeMs: _time, node: _node, ...event }) =>
    // The level of the log must not switch the audit off.
    log.child({}, { level: 'info' }).info(event, 'audit'),
  );
  stops.add('audit', () => audit.stop());
  const certificates =
    files &&
    (await watched.require({
      setting: 'tls',
      paths: [files.certificateFile, files.keyFile, files.authorityFile],
      parse: (contents) => parseCertificates(nodeId, contents.map(decodePem), clock.wallTime()),
    }));
  const secrets = new NodeSecrets(watched);
  if (adminTokenFile !== undefined) await secrets.watchAdminToken(adminTokenFile);
  const secured = files !== undefined || adminTokenFile !== undefined;
  const guard = new Guard({
    clock,
    audit,
    secured,
    bootstrapHashes: () => secrets.adminHashes(),
    authorityEndOf: (certificate) => certificates?.().authorityEndOf(certificate),
  });
  stops.add('guard', () => guard.stop());
  if (config.insecure && files === undefined) {
    const risk = secured
      ? 'can read all messages and tokens on the network'
      : 'can read, change and delete everything';
    log.child({}, { level: 'warn' }).warn(`insecure: this node uses no TLS. Whoever reaches it ${risk}`);
  }
  return {
    audit,
    guard,
    watchClusterSecret: (file) => secrets.watchClusterSecret(file),
    credentialReport: () => ({
      refused: watched.refused,
      secrets: secrets.fingerprints,
      hasNextAdminToken: secrets.adminHashes().length > 1,
      renewingSince:
        secrets.fingerprints.length > 1 || secrets.adminHashes().length > 1 ? nextFileReadAt : undefined,
      clients: guard.clientCertificates.soonest(),
    }),
    tls:
      certificates === undefined
        ? null
        : {
            clock,
            audit,
            certificates,
            openFilesMax: openFilesMax(),
            readsCertificateOf: isWithin(config.clientCertificateNetworks),
          },
  };
}

function isWithin(networks: string | undefined): (address: string) => boolean {
  const familyOf = (address: string) => (isIPv6(address) ? 'ipv6' : 'ipv4');
  const list = new BlockList();
  for (const network of networks?.split(',') ?? []) {
    const [address = '', prefix] = network.split('/');
    list.addSubnet(address, Number(prefix), familyOf(address));
  }
  return (address) => list.check(address, familyOf(address));
}
