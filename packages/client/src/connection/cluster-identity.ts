import { RefusalError } from '@seriatim/protocol';
import { UnreachableError } from '../contracts/error.ts';
import type { ClientClock, ExpectedCluster } from '../contracts/ports.ts';
import type { ClusterView } from './cluster-view.ts';
import { describeNodes } from './node-discovery.ts';
import type { NodeLink } from './node-link.ts';

/**
 * How long the client waits for silent endpoints while another endpoint leads to a
 * new cluster. Its own nodes may only be restarting.
 */
const PATIENCE_MILLISECONDS = 10_000;

/** What the identity needs from a cluster connection. */
interface IdentifiedCluster {
  readonly clock: ClientClock;
  readonly view: ClusterView;
  readonly closed: boolean;
  link(address: string): NodeLink;
}

/**
 * Which cluster the client belongs to: the first one that answered at an endpoint. It changes only
 * when the endpoints lead to a new cluster, and no node of the client's own cluster answers. A node
 * that has restarted is not new: it may be somebody else's, and have taken over the address.
 */
export class ClusterIdentity implements ExpectedCluster {
  id = '';
  /** Counts the changes of the cluster. What the client learned before a change means nothing. */
  generation = 0;
  readonly #cluster: IdentifiedCluster;
  readonly #startAfresh: () => void;
  /** The endpoints that lead to another cluster, and whether that is new. */
  readonly #others = new Map<string, boolean>();
  #asking = false;
  #hasWarned = false;
  /** When the client first found only another cluster; monotonic milliseconds. */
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
    // After a fresh start any endpoint may answer first, so all must lead to a new cluster.
    const stranger = others.find((address) => this.#others.get(address) !== true);
    if (stranger !== undefined) return this.#warnOfStranger(stranger);
    this.#aloneSince ??= clock.now();
    const mayReturn = endpointsWith('silent').length > 0;
    if (mayReturn && clock.now() - this.#aloneSince < PATIENCE_MILLISECONDS) return;
    process.emitWarning(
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
    process.emitWarning(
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
