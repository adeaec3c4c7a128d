import { join } from 'node:path';
import { credentials, loadPackageDefinition, Metadata, type ServiceClientConstructor } from '@grpc/grpc-js';
import { loadSync } from '@grpc/proto-loader';
import { repository } from '../../support/source-files.ts';
import type { Connect } from '../driver-protocol.ts';

const definition = loadSync(['seriatim/v1/broker.proto', 'seriatim/v1/work.proto'], {
  includeDirs: [join(repository, 'proto')],
  longs: Number,
  defaults: true,
});
const { v1 } = loadPackageDefinition(definition)['seriatim'] as unknown as {
  v1: Record<'Broker' | 'Workers', ServiceClientConstructor>;
};

/** Opens a new connection to a service of the first endpoint. */
export function dial(service: keyof typeof v1, { endpoints: [endpoint = ''], token }: Connect) {
  const client = new v1[service](endpoint, credentials.createInsecure(), {
    'grpc.enable_retries': 0,
    'grpc.use_local_subchannel_pool': 1,
  });
  const metadata = new Metadata();
  metadata.set('authorization', `Bearer ${token}`);
  return { client, metadata };
}
