import { descriptorLimits, openFilesMax } from '../../runtime/descriptors.ts';
import { defaultGrpcLimits, type GrpcServerOptions } from '../../server/grpc-server.ts';
import { type NodeConfig, splitAddress } from './config.ts';

/** The options of the gRPC server that follow from a node's configuration. */
export const grpcSettings = ({
  listen,
  limits,
}: NodeConfig): Pick<GrpcServerOptions, 'listen' | 'limits'> => ({
  listen: splitAddress(listen.client),
  limits: {
    ...defaultGrpcLimits,
    requestBytesInFlightMax: limits.requestBytesInFlightMax,
    unsentBytesMax: limits.unsentBytesMax,
    connections: {
      connectionsMax: limits.clientConnectionsMax,
      descriptorMax: descriptorLimits(openFilesMax()).client,
    },
  },
});
