import { Buffer } from 'node:buffer';
import type { PackageDefinition } from '@grpc/proto-loader';
import { FILE_DESCRIPTORS } from './generated/file-descriptors.ts';

/** What gRPC reflection serves: the proto files as they are written, and the health service. */
export const reflectedFiles: PackageDefinition = {
  files: {
    format: 'Protocol Buffer 3 DescriptorProto',
    type: {},
    fileDescriptorProtos: FILE_DESCRIPTORS.map((text) => Buffer.from(text, 'base64')),
  } as PackageDefinition[string],
};
