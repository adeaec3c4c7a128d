/** A `Work` stream as a stranger makes it: from the proto file, with none of our code. */
import { join } from 'node:path';
import {
  type ChannelCredentials,
  Client,
  type ClientDuplexStream,
  credentials,
  Metadata,
} from '@grpc/grpc-js';
import { loadSync, type MethodDefinition, type ServiceDefinition } from '@grpc/proto-loader';
import { repository } from './source-files.ts';

export interface PlainTask {
  readonly id: number;
  readonly group: string;
  readonly messages: readonly { readonly value: Buffer }[];
}

export type PlainWorkStream = ClientDuplexStream<object, { readonly tasks: readonly PlainTask[] }>;

const SILENCE_MILLISECONDS_MAX = 5_000;

const definitions = loadSync('seriatim/v1/work.proto', {
  includeDirs: [join(repository, 'proto')],
  longs: Number,
  defaults: true,
});
const { path, requestSerialize, responseDeserialize } = (
  definitions['seriatim.v1.Workers'] as ServiceDefinition
)['Work'] as MethodDefinition<object, { tasks: PlainTask[] }>;

/** Opens a stream on a connection of its own, which closes with the stream. */
export function openWork(
  endpoint: string,
  open: object,
  access: { readonly tls: ChannelCredentials; readonly token: string } | null = null,
): PlainWorkStream {
  const client = new Client(endpoint, access?.tls ?? credentials.createInsecure(), {
    'grpc.use_local_subchannel_pool': 1,
  });
  const headers = Metadata.fromHttp2Headers(
    access === null ? {} : { authorization: `Bearer ${access.token}` },
  );
  const stream = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, headers);
  stream.on('error', () => {}).on('status', () => client.close());
  stream.write({ open });
  return stream;
}

/** Passes each task to `handle`, and answers that it is done. Cancels a stream that is silent. */
export function answerTasks(stream: PlainWorkStream, handle: (task: PlainTask) => void): void {
  const silence = setTimeout(() => stream.cancel(), SILENCE_MILLISECONDS_MAX);
  stream.on('status', () => clearTimeout(silence));
  stream.on('data', ({ tasks }: { tasks: PlainTask[] }) => {
    silence.refresh();
    for (const task of tasks) handle(task);
    stream.write({ results: tasks.map(({ id }) => ({ task: id, outcome: 'TASK_OUTCOME_DONE' })) });
  });
}
