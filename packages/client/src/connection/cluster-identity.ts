import { RefusalError } from '@seriatim/protocol';
import { UnreachableError } from '../contracts/error.ts';
import type { ClientClock, ExpectedCluster } from '../contracts/ports.ts';
import { emitWarning } from '../contracts/standard-error.ts';
import type { ClusterView } from './cluster-view.ts';
import { describeNodes } from './node-discovery.ts';
import type { NodeLink } from './node-link.ts';

/**
 * If one endpoint leads to a new cluster and other endpoints do not answer, the client waits this
 * long before it switches. The nodes of its own cluster might only be restarting.
 */
const PATIENCE_MILLISECONDS = 10_000;

interface IdentifiedCluster {
  readonly clock: ClientClock;
  readonly view: ClusterView;
  readonly closed: boolean;
  link(address: string): NodeLink;
}

/**
 * Remembers the client's own cluster, which is the first cluster that answered at an endpoint. The
 * client switches only if its own cluster does not answer, and the endpoints lead to a new cluster.
 * A cluster is not new if its node has restarted: it might be somebody else's cluster.
 */
export class ClusterIdentity implements ExpectedCluster {
  id = '';
  /** How often the client has switched clusters. A switch makes all earlier answers invalid. */
  generation = 0;
  readonly #cluster: IdentifiedCluster;
  readonly #startAfresh: () => void;
  /** The endpoints that lead to another cluster. The value is true if that cluster is new. */
  readonly #others = new Map<string, boolean>();
  #asking = false;
  #hasWarned = false;
  /** Since when only a new cluster has answered, in monotonic milliseconds. */
  #aloneSince: number | null = null;

  /** `startAfresh` must close all connections, and forget all nodes. */
  constructor(cluster: IdentifiedCluster, startAfresh: () => void) {
    this.#cluster = cluster;
    this.#startAfresh = startAfresh;
  }

  confirmed(id: string): void {
    this.id = id;
    this.#aloneSince = null;
    this.#hasWarned = false;
  }

  refused(address: string, isNew: boolean): void {
    if (!this.#cluster.view.endpoints.includes(address)) return;
    this.#others.set(address, isNew);
    if (this.#asking) return;
    this.#asking = true;
    void this.#reconsider().finally(() => {
      this.#asking = false;
    });
  }

  async #reconsider(): Promise<void> {
    const { view, clock } = this.#cluster;
    const addresses = [...new Set([...view.endpoints, ...view.candidates])];
    const answers = await Promise.all(addresses.map((address) => this.#ask(address)));
    const endpointsWith = (answer: string): string[] =>
      view.endpoints.filter((address) => answers[addresses.indexOf(address)] === answer);
    const others = endpointsWith('other');
    const [other] = others;
    if (other === undefined || answers.includes('own') || this.#cluster.closed) return;
    // After a switch, the client joins whichever cluster answers first. So each must be new.
    const stranger = others.find((address) => this.#others.get(address) !== true);
    if (stranger !== undefined) return this.#warnOfStranger(stranger);
    this.#aloneSince ??= clock.now();
    const mayReturn = endpointsWith('silent').length > 0;
    if (mayReturn && clock.now() - this.#aloneSince < PATIENCE_MILLISECONDS) return;
    emitWarning(
      `cluster ${this.id} does not answer, and ${other} leads to a new cluster; the client starts afresh there`,
      { type: 'SeriatimWarning', code: 'SERIATIM_NEW_CLUSTER' },
    );
    this.confirmed('');
    this.generation++;
    this.#startAfresh();
  }

  #warnOfStranger(endpoint: string): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    emitWarning(
      `cluster ${this.id} does not answer, and ${endpoint} leads to another cluster; to use that one, create a new client`,
      { type: 'SeriatimWarning', code: 'SERIATIM_WRONG_CLUSTER' },
    );
  }

  async #ask(address: string): Promise<'own' | 'other' | 'silent'> {
    try {
      await describeNodes(this.#cluster.link(address).connection);
      return 'own';
    } catch (error) {
      if (error instanceof RefusalError && error.code === 'WRONG_CLUSTER') return 'other';
      return error instanceof UnreachableError ? 'silent' : 'own';
    }
  }
}
