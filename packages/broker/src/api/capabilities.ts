import { REQUEST_TYPES } from '@seriatim/protocol';
import { FEATURE_LEVEL } from '../meta/levels.ts';
import { VERSION } from '../runtime/version.ts';
import { catchUpIfPossible } from './admin/catch-up-if-possible.ts';
import type { Handlers } from './context.ts';

/** The call must not wait for an election. It waits at most half of this. */
const QUICK_MILLISECONDS = 400;

/** Says what this node offers. Without a quorum, it gives the feature level that the node knows. */
export const CAPABILITY_HANDLERS: Handlers<'GetCapabilities'> = {
  async GetCapabilities(context, _request, deadline) {
    const { clock, limits, state } = context;
    // The upgrade may have been finished through another node.
    if (state.featureLevel < FEATURE_LEVEL)
      await catchUpIfPossible(context, Math.min(deadline, clock.now() + QUICK_MILLISECONDS));
    const { messageBytesMax, requestBytesMax, requestMessagesMax, groupBytesMax } = limits;
    return {
      requestTypes: Object.values(REQUEST_TYPES),
      version: VERSION,
      featureLevel: state.featureLevel,
      messageBytesMax,
      requestBytesMax,
      requestMessagesMax,
      groupBytesMax,
    };
  },
};
