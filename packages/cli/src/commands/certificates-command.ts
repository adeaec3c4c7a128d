import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { decodePem, drawToken, IDENTITY_NAME, nodeCertificateName } from '@seriatim/protocol';
import { UsageError } from '../options/usage.ts';
import { type NewFile, replaceFiles } from '../output/replace-files.ts';
import { note, type Terminal } from '../output/terminal.ts';
import { createAuthority, hostsOf, issue, type KeyPair, type Subject } from './authority.ts';
import { signingAuthority } from './signing-authority.ts';

/** Options of `certificates create`. */
export interface CertificateOptions {
  readonly node?: readonly string[];
  readonly client?: readonly string[];
  readonly out: string;
  readonly days: number;
}

/** A certificate to create, and the beginning of the names of its files. */
type Wanted = Omit<Subject, 'days'> & { readonly stem: string };

const SECRET = 0o600;
const PUBLIC = 0o644;

/**
 * `certificates create`. It replaces certificates, but never the authority or a secret. If it
 * fails, it changes no file.
 */
export async function createCertificates(terminal: Terminal, options: CertificateOptions): Promise<void> {
  const { node = [], client = [], out, days } = options;
  const wanted = [...node.map(nodeOf), ...client.map(clientOf)];
  if (wanted.length === 0) throw new UsageError('give --node 1=HOST for each node, or --client NAME');
  mkdirSync(out, { recursive: true });
  const files = new Map<string, NewFile>();
  const save = (name: string, text: string, mode: number): void => void files.set(name, { text, mode });
  const savePair = (stem: string, { certificate, key }: KeyPair): void => {
    save(`${stem}.key`, key, SECRET);
    save(`${stem}.pem`, certificate, PUBLIC);
  };
  const has = (name: string): boolean => existsSync(join(out, name));
  const read = (name: string): string => decodePem(readFileSync(join(out, name)));
  if (has('authority.pem') !== has('authority.key')) {
    throw new UsageError(`${out} must have both authority.pem and authority.key, or neither`);
  }
  let authority: KeyPair;
  if (has('authority.pem')) {
    const found = signingAuthority(
      { certificate: read('authority.pem'), key: read('authority.key') },
      out,
      days,
    );
    for (const warning of found.warnings) note(terminal, `Warning: ${warning}`);
    authority = found;
  } else {
    note(
      terminal,
      `The folder ${out} has no authority, so this creates a new one. An existing cluster won't trust it.`,
    );
    if (!has('cluster-secret')) save('cluster-secret', `${randomBytes(32).toString('hex')}\n`, SECRET);
    if (!has('admin-token')) save('admin-token', `${drawToken()}\n`, SECRET);
    authority = await createAuthority();
    savePair('authority', authority);
  }
  for (const one of wanted) {
    const lost = lostHosts(join(out, `${one.stem}.pem`), one.hosts);
    if (lost.length > 0)
      note(terminal, `Warning: the new ${one.stem}.pem is no longer valid for ${lost.join(', ')}.`);
    savePair(one.stem, await issue(authority, { ...one, days }));
  }
  replaceFiles(out, files);
  for (const name of files.keys()) note(terminal, `Wrote ${join(out, name)}`);
  note(
    terminal,
    'Keep authority.key away from nodes and clients. In the repository of Seriatim, docs/operating/install.md says where each file goes.',
  );
}

/** The hosts of the certificate in `file` that are not among `hosts`. */
function lostHosts(file: string, hosts: readonly string[]): string[] {
  try {
    return hostsOf(decodePem(readFileSync(file))).filter((host) => !hosts.includes(host));
  } catch {
    // A missing or damaged certificate has nothing to lose.
    return [];
  }
}

function nodeOf(text: string): Wanted {
  const [, id, list = ''] = /^([1-9]\d{0,2})=(.+)$/.exec(text) ?? [];
  const hosts = list.split(',');
  if (!hosts.every((host) => isIP(host) !== 0 || /^[A-Za-z0-9._-]+$/.test(host))) {
    throw new UsageError(
      `--node ${text} is not ID=HOST,… such as 1=broker-1.example.com,10.0.0.1 (no ports)`,
    );
  }
  // A node's HTTP port is on loopback by default.
  const all = new Set([...hosts, 'localhost', '127.0.0.1']);
  return { stem: `node-${id}`, name: nodeCertificateName(Number(id)), hosts: [...all] };
}

function clientOf(name: string): Wanted {
  if (!IDENTITY_NAME.test(name) || /^seriatim-node-/i.test(name)) {
    throw new UsageError(`--client ${name}: use 1 to 128 of A-Z a-z 0-9 . _ @ -, and not the name of a node`);
  }
  return { stem: `client-${name}`, name, hosts: [] };
}
