import { Buffer } from 'node:buffer';
import { fromJSON, type PackageDefinition } from '@grpc/proto-loader';
import { DESCRIPTOR } from './generated/descriptor.ts';
import { FILE_DESCRIPTORS } from './generated/file-descriptors.ts';

/** What gRPC reflection serves: the proto files as they are written, and the health service. */
export const reflectedFiles: PackageDefinition = {
  files: {
    format: 'Protocol Buffer 3 DescriptorProto',
    type: {},
    fileDescriptorProtos: FILE_DESCRIPTORS.map((text) => Buffer.from(text, 'base64')),
  } as PackageDefinition[string],
};

/**
 * The whole package as proto-loader gives it, with field names in camel case. Clients don't need
 * it, and it takes long to build.
 */
export const brokerPackage: PackageDefinition = fromJSON(DESCRIPTOR, {
  longs: Number,
  defaults: true,
  arrays: true,
});
