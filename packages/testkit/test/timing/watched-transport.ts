import type { Socket } from 'node:net';
import { type BrokerConnection, type BrokerTransport, UnreachableError } from '@seriatim/client';
import { CONNECT_MILLISECONDS } from '../../../client/src/connection/grpc-transport.ts';
import { LOOK_MILLISECONDS } from '../../../client/src/connection/node-channel.ts';
import { SocketWatch } from '../../../client/src/connection/socket-watch.ts';
import { CutTransport } from '../../src/nodes/cut-transport.ts';
import { addressOf } from '../../src/nodes/node-addresses.ts';
import type { SimulatedCluster } from '../../src/nodes/simulated-cluster.ts';
import type { Random } from '../../src/simulation/random.ts';
import type { SimulatedProcess } from '../../src/simulation/simulated-process.ts';

/** Connections that give a silent node up when the SDK's own {@link SocketWatch} does. */
export class WatchedTransport implements BrokerTransport {
  /** Addresses with which this client can exchange no byte. */
  readonly silent: Set<string> = new Set();
  readonly #world: SimulatedCluster;
  readonly #inner: CutTransport;

  constructor(world: SimulatedCluster, random: Random, process: SimulatedProcess) {
    this.#world = world;
    this.#inner = new CutTransport(world, random, process);
  }

  connect(address: string): BrokerConnection {
    const { scheduler, nodes } = this.#world;
    const inner = this.#inner.connect(address);
    const processNow = () => [...nodes].find(([id]) => addressOf(id) === address)?.[1].process;
    const isSilent = (): boolean => this.silent.has(address) || processNow()?.paused === true;
    const openCalls = new Set<(error: Error) => void>();
    const socket = { bytesRead: 0 };
    const watch = new SocketWatch(socket as Socket);
    let process = processNow();
    let isGivenUp = false;

    const look = (): void => {
      // A healthy node answers pings.
      if (!isSilent()) socket.bytesRead++;
      isGivenUp = !watch.look();
      if (isGivenUp || process?.dead === true) {
        const broken = new UnreachableError('PEER_UNREACHABLE', 'the socket broke', { outcome: 'unknown' });
        for (const reject of openCalls) reject(broken);
      }
      process = processNow();
      scheduler.after(LOOK_MILLISECONDS, 'world', null, look);
    };
    look();

    const watched = async <T>(timeout: number, call: () => Promise<T>): Promise<T> => {
      if (isGivenUp) {
        await scheduler.sleep(Math.min(timeout, CONNECT_MILLISECONDS));
        throw new UnreachableError('PEER_UNREACHABLE', 'no connection');
      }
      let fail = (_: Error): void => {};
      return new Promise<T>((resolve, reject) => {
        fail = reject;
        openCalls.add(reject);
        if (this.silent.has(address)) return;
        call().then((answer) => this.silent.has(address) || resolve(answer), reject);
      }).finally(() => openCalls.delete(fail));
    };
    return {
      ...inner,
      ready: () => !isGivenUp && inner.ready(),
      call: (name, request, timeout) => watched(timeout, () => inner.call(name, request, timeout)),
      orderedProduce: (request, timeout) => watched(timeout, () => inner.orderedProduce(request, timeout)),
    };
  }
}
