import { Buffer } from 'node:buffer';
import descriptors from 'protobufjs/ext/descriptor/index.js';
import { expect, it } from 'vitest';
import { FILE_DESCRIPTORS } from '../src/generated/file-descriptors.ts';

const { FileDescriptorProto } = descriptors;
const files = FILE_DESCRIPTORS.map((text) =>
  FileDescriptorProto.toObject(FileDescriptorProto.decode(Buffer.from(text, 'base64'))),
);
const fileOf = (wanted: string) => files.find(({ name }) => name === wanted);
const messageOf = (file: string, wanted: string): unknown =>
  fileOf(file)?.['messageType'].find(({ name }: { name: string }) => name === wanted);

it('describes a file with its imports and options', () => {
  expect(fileOf('seriatim/v1/subscription.proto')).toMatchObject({
    package: 'seriatim.v1',
    syntax: 'proto3',
    dependency: ['seriatim/v1/broker.proto', 'seriatim/v1/message.proto'],
    options: { goPackage: expect.stringContaining('seriatimv1') },
  });
});

it('gives a field its name, its JSON name and the full name of its type', () => {
  expect(messageOf('seriatim/v1/message.proto', 'Message')).toMatchObject({
    field: expect.arrayContaining([
      expect.objectContaining({ name: 'message_group', jsonName: 'messageGroup', number: 3 }),
      expect.objectContaining({ name: 'headers', typeName: '.seriatim.v1.Header' }),
    ]),
  });
});

it('names the entries of a map as protoc does', () => {
  expect(messageOf('grpc/health/v1/health.proto', 'HealthListResponse')).toMatchObject({
    field: [{ typeName: '.grpc.health.v1.HealthListResponse.StatusesEntry' }],
    nestedType: [{ name: 'StatusesEntry', field: [{}, { typeName: '.grpc.health.v1.HealthCheckResponse' }] }],
  });
});

it('describes the error codes, which no other file imports', () => {
  expect(fileOf('seriatim/v1/errors.proto')).toMatchObject({ enumType: [{ name: 'ErrorCode' }] });
});
