import type { ChildProcess } from 'node:child_process';
import { renameSync, writeFileSync } from 'node:fs';
import { type BrokerTransport, Cluster } from '@seriatim/client';
import { grpcTransport } from '../../../packages/client/src/connection/grpc-transport.ts';
import { freePorts } from '../../support/free-ports.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { TestSecurity } from '../../support/test-security.ts';
import type { Connect } from '../driver-protocol.ts';
import { Gateway } from './gateway.ts';
import { startHaproxy } from './haproxy.ts';
import { Network } from './network.ts';

/** It is a little below the default, so only a node can refuse a message between the two. */
export const NODE_MESSAGE_BYTES_MAX = 1_000_000;

const address = (port: number): string => `127.0.0.1:${port}`;

/**
 * Three real nodes that ask for tokens. They advertise the ports of the {@link Network}, and have
 * no TLS. So a driver that speaks TLS to haproxy can't use the advertised addresses.
 */
export class Testbed {
  readonly nodes: ProcessCluster;
  readonly network: Network;
  /** The runner's own client. It bypasses the network, so that no scenario disturbs it. */
  readonly cluster: Cluster;
  readonly #security: TestSecurity;
  #gateways = 0;
  #haproxy: { readonly port: number; readonly process: ChildProcess } | undefined;

  private constructor(nodes: ProcessCluster, network: Network, security: TestSecurity) {
    this.nodes = nodes;
    this.network = network;
    this.#security = security;
    const grpc = grpcTransport({ token: security.admin.token });
    const real = new Map(this.#advertised.map((port, at) => [address(port), nodes.endpoints[at]]));
    const transport: BrokerTransport = {
      connect: (to, cluster) => grpc.connect(real.get(to) ?? to, cluster),
    };
    this.cluster = new Cluster({ endpoints: this.#advertised.map(address), transport });
  }

  static async start({ proxy }: { readonly proxy: boolean }): Promise<Testbed> {
    const security = await TestSecurity.create();
    const network = new Network();
    const [proxyPort = 0, ...advertised] = await freePorts(4);
    let listening: readonly number[] = [];
    await Promise.all(advertised.map((port, at) => network.forward(port, () => listening[at] ?? 0)));
    const nodes = await ProcessCluster.start({
      advertised,
      // Many drivers share the machine. A node that waits for a core must not lose its partitions.
      settings: {
        raft: { electionTimeoutMilliseconds: 4_000 },
        limits: { messageBytesMax: NODE_MESSAGE_BYTES_MAX },
        retentionCheckMilliseconds: 1_000,
      },
      ports: (client) => {
        listening = client;
      },
      security: {
        admin: { token: security.admin.token },
        settings: () => ({ adminTokenFile: security.file('admin-token') }),
      },
    });
    const testbed = new Testbed(nodes, network, security);
    try {
      const servers = nodes.ports.map(({ advertised: client = 0, http }) => ({ client, http }));
      if (proxy)
        testbed.#haproxy = { port: proxyPort, process: await startHaproxy(proxyPort, servers, security) };
    } catch (error) {
      await testbed.destroy();
      throw error;
    }
    return testbed;
  }

  /** The first command of a driver, with a token that has all rights. */
  connectCommand(proxy: boolean): Connect {
    const { token } = this.#security.admin;
    if (!proxy) return { op: 'connect', token, endpoints: this.#advertised.map(address) };
    const endpoints = [address(this.#haproxy?.port ?? 0)];
    return { op: 'connect', token, endpoints, caFile: this.#security.tls.authorityFile };
  }

  /** A new address of a node, with TLS. The caller closes it. */
  openGateway(): Promise<Gateway> {
    const [authority = '', certificate = '', key = ''] = ['authority.pem', 'node-1.pem', 'node-1.key'].map(
      (name) => this.#security.read(name),
    );
    return Gateway.open(this.#advertised[this.#gateways++ % this.#advertised.length] ?? 0, {
      authority,
      certificate,
      key,
    });
  }

  /** Writes a file that lasts as long as the testbed, and gives its path. */
  writeFile(name: string, text: string): string {
    const path = this.#security.file(name);
    // A client must never read half of it.
    writeFileSync(`${path}.new`, text);
    renameSync(`${path}.new`, path);
    return path;
  }

  async destroy(): Promise<void> {
    this.#haproxy?.process.kill('SIGKILL');
    this.cluster.close();
    await this.nodes.destroy();
    this.network.close();
    this.#security.destroy();
  }

  get #advertised(): number[] {
    return this.nodes.ports.map(({ advertised = 0 }) => advertised);
  }
}
