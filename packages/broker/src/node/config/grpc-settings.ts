import { descriptorLimits, openFilesMax } from '../../runtime/descriptors.ts';
import { defaultGrpcLimits, type GrpcServerOptions } from '../../server/grpc-server.ts';
import { type NodeConfig, splitAddress } from './config.ts';
import { bufferBytesMax, memorySize } from './memory-size.ts';

/** The options of the gRPC server that follow from a node's configuration. */
export const grpcSettings = ({
  listen,
  limits,
  ...config
}: NodeConfig): Pick<GrpcServerOptions, 'listen' | 'limits'> => ({
  listen: splitAddress(listen.client),
  limits: {
    ...defaultGrpcLimits,
    requestBytesInFlightMax: limits.requestBytesInFlightMax,
    arrivingBytesMax: fitted(
      limits,
      'requestBytesInFlightMax',
      bufferBytesMax(memorySize(config), 'arriving'),
    ),
    unsentBytesMax: fitted(limits, 'unsentBytesMax', bufferBytesMax(memorySize(config), 'unsent')),
    connections: {
      connectionsMax: limits.clientConnectionsMax,
      descriptorMax: descriptorLimits(openFilesMax()).client,
    },
  },
});

/** Lowers a default to what the memory budget allows. An operator's own value stays. */
const fitted = (
  limits: NodeConfig['limits'],
  name: 'requestBytesInFlightMax' | 'unsentBytesMax',
  bytesMax: number,
): number => (limits[name] === defaultGrpcLimits[name] ? Math.min(limits[name], bytesMax) : limits[name]);
