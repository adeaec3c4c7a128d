import { BlockList, isIPv6 } from 'node:net';
import type { Clock } from '@seriatim/multiraft';
import { decodePem, hashToken } from '@seriatim/protocol';
import { decodeText } from '@seriatim/protocol/text';
import { AuditLog } from '../access/audit-log.ts';
import { Guard } from '../access/guard.ts';
import { parseCertificates } from '../net/certificates.ts';
import type { TlsOptions } from '../net/tls-gate.ts';
import { watchFiles } from '../net/watched-files.ts';
import { SECRET_CHARACTERS_MIN } from '../peer/cluster-secret.ts';
import { openFilesMax } from '../runtime/descriptors.ts';
import type { Logger } from '../runtime/log.ts';
import type { StopList } from '../runtime/stop-list.ts';
import type { NodeConfig } from './config/config.ts';

/** What protects the ports of a node. */
export interface Security {
  readonly audit: AuditLog;
  readonly guard: Guard;
  /** Null: all ports speak plain text. */
  readonly tls: TlsOptions | null;
}

/** Reads the node's certificates and bootstrap token, and keeps them up to date. */
export async function openSecurity(
  { config, clock, log }: { readonly config: NodeConfig; readonly clock: Clock; readonly log: Logger },
  stops: StopList,
): Promise<Security> {
  const watch = async <Value>(
    setting: string,
    paths: readonly string[],
    parse: (contents: readonly Buffer[]) => Value,
  ) => {
    const onChange = (reason: string | null): void => {
      if (reason === null) log.info({ paths }, 'new credentials are in use');
      else log.warn({ paths, reason }, 'the new credentials are not valid; the old ones stay in use');
    };
    const watched = await watchFiles({ clock, paths, parse, onChange }).catch((cause: unknown) => {
      throw new Error(`${setting}: can't use ${paths.join(', ')}`, { cause });
    });
    stops.add('credentials', watched.stop);
    return watched.current;
  };
  const { adminTokenFile, nodeId, tls: files } = config;
  const audit = new AuditLog(nodeId, clock, ({ timeMs: _time, node: _node, ...event }) =>
    // The level of the log must not switch the audit off.
    log.child({}, { level: 'info' }).info(event, 'audit'),
  );
  stops.add('audit', () => audit.stop());
  const certificates =
    files &&
    (await watch('tls', [files.certificateFile, files.keyFile, files.authorityFile], (contents) =>
      parseCertificates(nodeId, contents.map(decodePem), clock.wallTime()),
    ));
  const bootstrapHash =
    adminTokenFile === undefined ? () => null : await watch('adminTokenFile', [adminTokenFile], parseToken);
  const secured = files !== undefined || adminTokenFile !== undefined;
  const guard = new Guard({ clock, audit, secured, bootstrapHash });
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

/** An empty file switches the bootstrap token off. */
function parseToken([bytes = Buffer.alloc(0)]: readonly Buffer[]): string | null {
  const token = decodeText(bytes).trim();
  if (token === '') return null;
  if (token.length >= SECRET_CHARACTERS_MIN && /^[!-~]+$/.test(token)) return hashToken(token);
  throw new Error(`a token needs at least ${SECRET_CHARACTERS_MIN} ASCII characters, without spaces`);
}
