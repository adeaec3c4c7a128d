import type { SmallCalls } from '@seriatim/protocol';
import type { CallOptions } from '../connection/cluster-connection.ts';
import { RequestSender } from '../connection/request-sender.ts';
import { SeriatimError } from '../contracts/error.ts';

/** During an upgrade, some nodes don't know a call yet. This sender then asks the next node. */
export class UpgradeSender extends RequestSender {
  override async call<Name extends keyof SmallCalls>(
    name: Name,
    request: SmallCalls[Name][0],
    options: CallOptions,
  ): Promise<SmallCalls[Name][1]> {
    let refusal = '';
    for (let left = 2 * this.cluster.view.candidates.length; left > 0; left--) {
      try {
        return await super.call(name, request, options);
      } catch (error) {
        if (!(error instanceof SeriatimError && error.code === 'UNSUPPORTED')) throw error;
        refusal = error.message;
      }
    }
    throw new SeriatimError(
      'UNSUPPORTED',
      `these nodes run an earlier version; upgrade them first (${refusal})`,
    );
  }
}
