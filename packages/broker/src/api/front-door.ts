import {
  type AlterTopicRequest,
  type AlterTopicResponse,
  alterHint,
  type CreateTopicRequest,
  type CreateTopicResponse,
  type DescribeClusterResponse,
  type DescribeTopicRequest,
  type DescribeTopicResponse,
  type DescribeTrafficRequest,
  type DescribeTrafficResponse,
  type FetchRequest,
  type GetCapabilitiesResponse,
  type GetRouteRequest,
  type GetRouteResponse,
  type InitProducerResponse,
  type ListOperationsResponse,
  type ListRoutesRequest,
  type ListRoutesResponse,
  type ListTopicsResponse,
  type MoveGroupsRequest,
  type MoveGroupsResponse,
  type OpenWriterRequest,
  type OpenWriterResponse,
  type PinGroupRequest,
  REQUEST_TYPES,
  RefusalError,
  TOPIC_SETTINGS,
  topicSettingNamed,
} from '@seriatim/protocol';
import { servePartitionCalls } from '../partition-calls/service.ts';
import { describeCluster, describeTopic, getRoute, listRoutes, topicInfo } from './admin/describe.ts';
import { GroupFront } from './admin/groups.ts';
import { describeTraffic, listOperations, moveGroups, pinGroup } from './admin/operations.ts';
import { SubscriptionFront } from './admin/subscriptions.ts';
import type { ConsumeWire } from './consume/consume-responses.ts';
import { type ConsumeCounters, ConsumeSession } from './consume/consume-session.ts';
import { serveFetch } from './fetch/group-fetch.ts';
import { confirmAbsence, confirmAbsenceInStream } from './look-up.ts';
import type { FrontPorts } from './ports.ts';
import { openWriter } from './produce/open-writer.ts';
import { type AdmitProduce, type ProduceCounters, ProduceHandler } from './produce/produce.ts';

/** First epoch of a producer id. */
const FIRST_EPOCH = 1;

/**
 * Everything that a client can ask of a node, independent of gRPC. It refuses with a
 * {@link RefusalError}. In a process the class `Api` calls it, after checking the caller's rights.
 * A simulation calls it directly.
 *
 * Deadlines are monotonic milliseconds of the node's clock.
 */
export class FrontDoor {
  readonly #ports: FrontPorts;
  readonly #produce: ProduceHandler;
  /** Administration of subscriptions, and of their groups. */
  readonly subscriptions: SubscriptionFront;
  readonly groups: GroupFront;
  /** What went through consumers' streams since the start. */
  readonly consumed: ConsumeCounters = { streams: 0, delivered: 0, settlements: 0, refusedSettlements: 0 };
  #closing = false;

  constructor(ports: FrontPorts) {
    this.#ports = ports;
    this.#produce = new ProduceHandler(ports);
    this.subscriptions = new SubscriptionFront(ports);
    this.groups = new GroupFront(ports);
    servePartitionCalls(ports);
  }

  /** Refuses new requests as SHUTTING_DOWN from now on; those under way go on. */
  close(): void {
    this.#closing = true;
  }

  /** Produce requests since the start. */
  get counters(): Readonly<ProduceCounters> {
    return this.#produce.counters;
  }

  /**
   * Runs `answer`, and says that something does not exist only if that is certain. See
   * {@link confirmAbsence}.
   */
  confirmed<Result>(answer: () => Promise<Result>, deadline: number): Promise<Result> {
    return confirmAbsence(answer, () => this.#ports.catchUp(deadline));
  }

  /** The same for a stream. */
  confirmedStream<Response>(
    open: () => AsyncGenerator<Response, void, undefined>,
    deadline: number,
  ): AsyncGenerator<Response, void, undefined> {
    return confirmAbsenceInStream(open, () => this.#ports.catchUp(deadline));
  }

  async orderedProduce(request: Buffer, deadline: number, admit?: AdmitProduce): Promise<Buffer> {
    this.#checkOpen();
    return this.#timed(() => this.#produce.orderedProduce(request, deadline, admit), deadline);
  }

  async produce(request: Buffer, deadline: number, admit?: AdmitProduce): Promise<Buffer> {
    this.#checkOpen();
    return this.#timed(() => this.#produce.produce(request, deadline, admit), deadline);
  }

  /**
   * Calls `responseBytesMax` before each response, because the node may have less memory than the
   * request allows.
   */
  fetch(
    request: FetchRequest,
    signal: AbortSignal,
    responseBytesMax: () => number = () => Number.POSITIVE_INFINITY,
  ): AsyncGenerator<Buffer, void, undefined> {
    this.#checkOpen();
    return serveFetch(this.#ports, request, signal, responseBytesMax);
  }

  /** Opens a consumer's stream. Pass its requests to the returned session. */
  consume(wire: ConsumeWire, admit: (topic: string) => void = () => {}): ConsumeSession {
    this.#checkOpen();
    return new ConsumeSession(this.#ports, wire, this.consumed, admit);
  }

  async initProducer(deadline: number): Promise<InitProducerResponse> {
    this.#checkOpen();
    return { producerId: await this.#ports.admin.producerId(deadline), epoch: FIRST_EPOCH };
  }

  async openWriter(request: OpenWriterRequest, deadline: number): Promise<OpenWriterResponse> {
    this.#checkOpen();
    return openWriter(this.#ports, request, deadline);
  }

  async createTopic(request: CreateTopicRequest, deadline: number): Promise<CreateTopicResponse> {
    this.#checkOpen();
    const topic = topicInfo(await this.#ports.admin.createTopic(request, deadline));
    // The topic may have got more partitions since it was created.
    const wanted = { ...request, partitions: Math.max(request.partitions, topic.partitions) };
    const settings = { partitions: { option: '--partitions <n>', help: '' }, ...TOPIC_SETTINGS };
    return { topic, hint: alterHint(`topic ${topic.name}`, settings, wanted, topic) };
  }

  async alterTopic(request: AlterTopicRequest, deadline: number): Promise<AlterTopicResponse> {
    this.#checkOpen();
    const { name, settings, partitions } = request;
    const changes = Object.fromEntries(settings.map((one) => [topicSettingNamed(one.name), one.value]));
    return {
      topic: topicInfo(await this.#ports.admin.alterTopic(name, { ...changes, partitions }, deadline)),
    };
  }

  async deleteTopic(name: string, deadline: number): Promise<Record<never, never>> {
    this.#checkOpen();
    await this.#ports.admin.deleteTopic(name, deadline);
    return {};
  }

  async listTopics(): Promise<ListTopicsResponse> {
    return { topics: this.#ports.view.topics().map(topicInfo) };
  }

  async describeTopic(request: DescribeTopicRequest): Promise<DescribeTopicResponse> {
    return describeTopic(this.#ports, request.name);
  }

  async describeCluster(nodesOnly = false): Promise<DescribeClusterResponse> {
    return describeCluster(this.#ports, nodesOnly);
  }

  async getRoute(request: GetRouteRequest): Promise<GetRouteResponse> {
    return getRoute(this.#ports, request);
  }

  async moveGroups(request: MoveGroupsRequest, deadline: number): Promise<MoveGroupsResponse> {
    this.#checkOpen();
    return moveGroups(this.#ports, request, deadline);
  }

  async pinGroup(request: PinGroupRequest, deadline: number): Promise<Record<never, never>> {
    this.#checkOpen();
    return pinGroup(this.#ports, request, deadline);
  }

  async describeTraffic(request: DescribeTrafficRequest, deadline: number): Promise<DescribeTrafficResponse> {
    return describeTraffic(this.#ports, request, deadline);
  }

  async listOperations(): Promise<ListOperationsResponse> {
    return listOperations(this.#ports);
  }

  listRoutes(request: ListRoutesRequest, signal: AbortSignal): AsyncGenerator<ListRoutesResponse> {
    return listRoutes(this.#ports, request, signal);
  }

  async capabilities(): Promise<GetCapabilitiesResponse> {
    const { limits, version, view } = this.#ports;
    return {
      requestTypes: Object.values(REQUEST_TYPES),
      version,
      featureLevel: view.featureLevel,
      messageBytesMax: limits.messageBytesMax,
      requestBytesMax: limits.requestBytesMax,
      requestMessagesMax: limits.requestMessagesMax,
      groupBytesMax: limits.groupBytesMax,
    };
  }

  async #timed(produce: () => Promise<Buffer>, deadline: number): Promise<Buffer> {
    const { clock, onProduced } = this.#ports;
    const start = clock.now();
    const answer = await this.confirmed(produce, deadline);
    onProduced?.(clock.now() - start);
    return answer;
  }

  #checkOpen(): void {
    if (!this.#closing) return;
    throw new RefusalError('SHUTTING_DOWN', `node ${this.#ports.node} is shutting down; ask another node`);
  }
}
