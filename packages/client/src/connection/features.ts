import { REQUEST_TYPES } from '@seriatim/protocol';
import { SeriatimError, toSeriatimError } from '../contracts/error.ts';
import type { ClusterConnection } from './cluster-connection.ts';

/** The total time for GetCapabilities with its retries, and the timeout of each attempt. */
const ROUND_MILLISECONDS = 5000;
const ATTEMPT_MILLISECONDS = 1000;

/** The request types that the servers support. It asks once and keeps the answer. */
export class Features {
  readonly #cluster: ClusterConnection;
  #types: ReadonlySet<number> | null = null;

  constructor(cluster: ClusterConnection) {
    this.#cluster = cluster;
  }

  /** Request types by number. Rejects with a SeriatimError when no server could be asked. */
  async requestTypes(): Promise<ReadonlySet<number>> {
    this.#types ??= await this.#ask();
    return this.#types;
  }

  /**
   * Throws UNSUPPORTED with the names of the missing request types. The next call then asks again,
   * because the server may be upgraded.
   */
  async require(...names: readonly (keyof typeof REQUEST_TYPES)[]): Promise<void> {
    const types = await this.requestTypes();
    const missing = names.filter((name) => !types.has(REQUEST_TYPES[name]));
    if (missing.length === 0) return;
    this.#types = null;
    const list = missing.map((name) => `${name} (${REQUEST_TYPES[name]})`).join(', ');
    throw new SeriatimError('UNSUPPORTED', `the server does not know ${list}: upgrade it`, {
      details: { missing, requestTypes: [...types] },
    });
  }

  async #ask(): Promise<ReadonlySet<number>> {
    const limits = { timeout: ROUND_MILLISECONDS };
    try {
      const answer = await this.#cluster.retrying('GetCapabilities', limits, ({ connection }) =>
        connection.call('GetCapabilities', {}, ATTEMPT_MILLISECONDS),
      );
      return new Set(answer.requestTypes);
    } catch (error) {
      // The server is so old that it does not know GetCapabilities.
      const failure = toSeriatimError(error);
      if (failure.code === 'UNSUPPORTED') return new Set();
      throw failure;
    }
  }
}
