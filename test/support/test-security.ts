import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TlsFiles } from '@seriatim/client';
import { createAuthority, issue } from '../../packages/cli/src/commands/authority.ts';
import { seriatim } from './command.ts';

/** The certificates and secrets of nodes, as `seriatim certificates create` makes them. */
export class TestSecurity {
  readonly directory: string = mkdtempSync(join(tmpdir(), 'seriatim-security-'));
  readonly tls: { readonly authorityFile: string } = { authorityFile: this.file('authority.pem') };
  readonly #ids: readonly number[];
  #issued = 0;

  private constructor(nodes: number) {
    this.#ids = Array.from({ length: nodes }, (_, at) => at + 1);
  }

  static async create(nodes = 3): Promise<TestSecurity> {
    const security = new TestSecurity(nodes);
    await security.renew();
    return security;
  }

  /** What a client with all rights needs. */
  get admin(): { readonly token: string; readonly tls: TlsFiles } {
    return { token: this.read('admin-token').trim(), tls: this.tls };
  }

  /** The environment of a program that trusts the nodes. An empty token means none. */
  environment(token: string): NodeJS.ProcessEnv {
    return { ...process.env, SERIATIM_TLS_AUTHORITY: this.tls.authorityFile, SERIATIM_TOKEN: token };
  }

  file(name: string): string {
    return join(this.directory, name);
  }

  read(name: string): string {
    return readFileSync(this.file(name), 'utf8');
  }

  /** Gives all nodes new certificates and keys. */
  async renew(): Promise<void> {
    const nodes = this.#ids.flatMap((id) => ['--node', `${id}=127.0.0.1`]);
    const { code, stderr } = await seriatim([], 'certificates', 'create', '--out', this.directory, ...nodes);
    if (code !== 0) throw new Error(stderr);
  }

  settings(node: number): object {
    return {
      tls: {
        ...this.tls,
        certificateFile: this.file(`node-${node}.pem`),
        keyFile: this.file(`node-${node}.key`),
      },
      clientCertificateNetworks: '127.0.0.1/32',
      adminTokenFile: this.file('admin-token'),
      clusterSecretFile: this.file('cluster-secret'),
    };
  }

  /** Creates a client certificate. A `foreign` one comes from another authority. */
  async client(name: string, { days = 1, foreign = false } = {}): Promise<Record<keyof TlsFiles, string>> {
    const own = { certificate: this.read('authority.pem'), key: this.read('authority.key') };
    const { certificate, key } = await issue(foreign ? await createAuthority() : own, {
      name,
      hosts: [],
      days,
    });
    const stem = this.file(`client-${++this.#issued}`);
    writeFileSync(`${stem}.pem`, certificate);
    writeFileSync(`${stem}.key`, key);
    return { ...this.tls, certificateFile: `${stem}.pem`, keyFile: `${stem}.key` };
  }

  destroy(): void {
    rmSync(this.directory, { recursive: true, force: true });
  }
}
