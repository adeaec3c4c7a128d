import { fromJSON, type PackageDefinition } from '@grpc/proto-loader';
import { DESCRIPTOR } from './generated/descriptor.ts';

export { reflectedFiles } from './reflected-files.ts';

/**
 * The whole package as proto-loader gives it, with field names in camel case. Clients and nodes
 * don't need it, and it takes long to build.
 */
export const brokerPackage: PackageDefinition = fromJSON(DESCRIPTOR, {
  longs: Number,
  defaults: true,
  arrays: true,
});
