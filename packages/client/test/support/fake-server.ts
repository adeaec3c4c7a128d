import type { Buffer } from 'node:buffer';
import { Server, ServerCredentials, type ServerDuplexStream, type ServerOptions } from '@grpc/grpc-js';
import {
  brokerService,
  type DeclareTopicRequest,
  type DescribeClusterRequest,
  type DescribeTopicRequest,
  type DescribeTrafficResponse,
  decodeProduceCall,
  encodeProduceReply,
  type FetchRequest,
  type GetRouteRequest,
  GRPC_MESSAGE_BYTES_MAX,
  type ListRoutesRequest,
  type ListRoutesResponse,
  type MoveGroupsRequest,
  type OpenWriterRequest,
  REQUEST_TYPES,
  RefusalError,
  streamHandler,
  unaryHandler,
} from '@seriatim/protocol';
import type { FakeBroker } from './fake-broker.ts';

/** Answers for the balance of partitions. */
export class FakeBalance {
  traffic: DescribeTrafficResponse = { partitions: [], groups: [], moves: [] };
  /** Moves of groups that were asked for. Nothing moves. */
  readonly moves: MoveGroupsRequest[] = [];
}

/** Serves OrderedProduceStream. `produce` gives the response to a request, or throws a refusal. */
export function produceStreamHandler(
  produce: (request: Buffer) => Buffer,
): (stream: ServerDuplexStream<Buffer, Buffer>) => void {
  const answerTo = (request: Buffer): Buffer | RefusalError => {
    try {
      return produce(request);
    } catch (error) {
      if (error instanceof RefusalError) return error;
      throw error;
    }
  };
  return (stream) => {
    stream.on('data', (bytes: Buffer) => {
      const { call, request } = decodeProduceCall(bytes);
      stream.write(encodeProduceReply({ call, answer: answerTo(request) }));
    });
    stream.on('end', () => stream.end());
  };
}

/** A FakeBroker behind real gRPC, for one of its nodes. */
export async function serveFake(
  broker: FakeBroker,
  node: number,
  balance: FakeBalance = new FakeBalance(),
  options: ServerOptions = {},
): Promise<{ readonly port: number; readonly server: Server }> {
  const server = new Server({ 'grpc.max_receive_message_length': GRPC_MESSAGE_BYTES_MAX, ...options });
  const topicPartitions = (name: string) => broker.describe().partitions.filter((one) => one.topic === name);
  server.addService(brokerService, {
    GetCapabilities: unaryHandler(async () => ({
      requestTypes: Object.values(REQUEST_TYPES),
      featureLevel: broker.featureLevel,
      version: 'fake',
    })),
    DescribeCluster: unaryHandler(async (request: DescribeClusterRequest) => broker.describe(request)),
    ListTopics: unaryHandler(async () => {
      if (broker.stalled) await new Promise(() => {});
      return { topics: [...broker.topics.values()].map(({ info }) => info) };
    }),
    DeclareTopic: unaryHandler(async ({ topic }: DeclareTopicRequest) => ({
      topic: topic && broker.createTopic(topic.name, topic.partitions, topic.replicas),
      report: { created: true, changed: [], kept: [] },
    })),
    DescribeTopic: unaryHandler(async ({ name }: DescribeTopicRequest) => ({
      topic: broker.topic(name).info,
      partitions: topicPartitions(name),
    })),
    DeleteTopic: unaryHandler(async ({ name }: DescribeTopicRequest) => {
      broker.topic(name);
      broker.topics.delete(name);
      return {};
    }),
    OpenWriter: unaryHandler(async (request: OpenWriterRequest) => broker.openWriter(request)),
    InitProducer: unaryHandler(async () => broker.initProducer()),
    OrderedProduce: unaryHandler(async (bytes: Buffer) => broker.orderedProduce(node, bytes)),
    OrderedProduceStream: produceStreamHandler((bytes) => broker.orderedProduce(node, bytes)),
    GetRoute: unaryHandler(async ({ topic, group }: GetRouteRequest) => ({
      route: broker.route(topic, group),
    })),
    DescribeTraffic: unaryHandler(async () => balance.traffic),
    MoveGroups: unaryHandler(async (request: MoveGroupsRequest) => {
      balance.moves.push(request);
      return { movedGroups: request.groups.length };
    }),
    ListRoutes: streamHandler(async (request: ListRoutesRequest, stream) => {
      const groups = [...broker.topic(request.topic).groups.keys()].filter((group) =>
        group.startsWith(request.prefix),
      );
      const routes = groups
        .map((group) => broker.route(request.topic, group))
        .filter(({ asleep }) => !(asleep && request.awakeOnly));
      const response: ListRoutesResponse = {
        routes: routes.filter((route) => request.anyPartition || route.partition === request.partition),
      };
      // A node can send empty pages while it searches sleeping groups.
      stream.write({ routes: [] });
      stream.write(response);
    }),
    Fetch: streamHandler(async (request: FetchRequest, stream) => {
      let offset = request.from === 0 ? request.offset : 0;
      while (!stream.cancelled) {
        const response = broker.fetch(request, offset);
        if (response !== null) {
          offset = response.next;
          stream.write(response.bytes);
        } else if (request.untilEnd) return;
        else await new Promise((resolve) => setTimeout(resolve, 5));
      }
    }),
  });
  const port = await new Promise<number>((resolve, reject) =>
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (error, bound) =>
      error === null ? resolve(bound) : reject(error),
    ),
  );
  return { port, server };
}
