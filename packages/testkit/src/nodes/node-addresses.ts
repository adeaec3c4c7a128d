import * as broker from '@seriatim/broker/internal';
import type { SmallCalls } from '@seriatim/protocol';
import type { Attempt } from '@seriatim/protocol/attempts';
import type { SimulatedProcess } from '../simulation/simulated-process.ts';

/** Where clients reach a node. */
export const addressOf = (node: number): string => `broker${node}:7101`;
/** Where other nodes reach a node. */
export const peerAddressOf = (node: number): string => `broker${node}:7201`;

/** The settings of a simulated node. */
export function configOf(
  node: number,
  peers: readonly number[],
  flags: readonly string[] = [],
): broker.NodeOptions['config'] {
  const environment = {
    SERIATIM_NODE_ID: `${node}`,
    SERIATIM_DATA_DIRECTORY: '/data',
    SERIATIM_ADVERTISE_CLIENT: addressOf(node),
    SERIATIM_ADVERTISE_PEER: peerAddressOf(node),
    SERIATIM_PEERS: peers.map((id) => `${id}=${peerAddressOf(id)}`).join(),
  };
  return broker.loadConfig({ arguments: flags, environment });
}

/** What a client's connection needs of a node. */
export interface ReachedNode extends Pick<broker.OpenNode, 'api' | 'caller'> {
  readonly process: SimulatedProcess;
  /** Answers a unary call of a caller with all rights. */
  readonly answer: <Name extends keyof SmallCalls>(
    name: Name,
    request: SmallCalls[Name][0],
    deadline: number,
    attempt?: Attempt,
  ) => Promise<SmallCalls[Name][1]>;
}

/** Lets clients reach these services. */
export const reach = ({ api, caller }: broker.OpenNode): Omit<ReachedNode, 'process'> => ({
  api,
  caller,
  answer: (name, request, deadline, attempt) => api.answer(name, caller, request, deadline, { attempt }),
});
