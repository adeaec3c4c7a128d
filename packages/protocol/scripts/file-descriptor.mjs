/** Describes a proto file as protoc does. protobufjs alone has no file names and no JSON names. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import protobuf from 'protobufjs';
import descriptors from 'protobufjs/ext/descriptor/index.js';

const { camelCase, ucFirst } = protobuf.util;

/**
 * The FileDescriptorProto of the file at `path`, in base64.
 * @param {string} name What other files call it in their imports.
 * @param {string} path
 */
export function fileDescriptor(name, path) {
  const root = new protobuf.Root();
  root.resolvePath = (_origin, wanted) =>
    wanted === path ? path : join(path.slice(0, -name.length), wanted);
  root.loadSync(path, { keepCase: true }).resolveAll();
  const own = protobuf.parse(readFileSync(path, 'utf8'));
  const { options = {}, nestedArray } = own.root.lookup(own.package);
  const parts = nestedArray.map(({ fullName }) => root.lookup(fullName));
  const all = (kind) => parts.filter((part) => part instanceof kind);
  const file = descriptors.FileDescriptorProto.fromObject({
    name,
    package: own.package,
    dependency: own.imports,
    messageType: all(protobuf.Type).map((type) => completed(type.toDescriptor('proto3'), type)),
    enumType: all(protobuf.Enum).map((list) => list.toDescriptor()),
    service: all(protobuf.Service).map((service) => service.toDescriptor()),
    options: Object.fromEntries(Object.entries(options).map(([key, value]) => [camelCase(key), value])),
    syntax: 'proto3',
  });
  return descriptors.FileDescriptorProto.encode(file).finish().toString('base64');
}

/** Gives the fields of a message's descriptor their JSON names, and the full names of types. */
function completed(descriptor, type) {
  for (const field of descriptor.field) {
    const { map, resolvedType } = type.fields[field.name];
    field.jsonName = field.name.replace(/_(.)/g, (_all, letter) => letter.toUpperCase());
    if (map) {
      const entry = descriptor.nestedType.find(({ name }) => name === field.typeName);
      entry.name = `${ucFirst(field.jsonName)}Entry`;
      field.typeName = `${type.fullName}.${entry.name}`;
      if (resolvedType) entry.field[1].typeName = resolvedType.fullName;
    } else if (resolvedType) field.typeName = resolvedType.fullName;
  }
  return descriptor;
}
