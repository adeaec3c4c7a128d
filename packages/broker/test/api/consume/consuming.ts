import { setTimeout } from 'node:timers/promises';
import {
  type ConsumeRequest,
  type DecodedConsumeResponse,
  decodeConsumeResponse,
  encodeConsumeRequest,
} from '@seriatim/protocol';
import { definition } from '../../partition/fake-definitions.ts';
import { FakeCluster } from '../fakes.ts';
import type { FakeDispatch } from './fake-dispatch.ts';

/** Lets what is due run. */
export const turn = (): Promise<void> => new Promise((resolve) => setImmediate(() => setImmediate(resolve)));

/**
 * Waits, then lets the stream write. On a busy machine, the stream's timer and the test's timer can
 * fire in the same turn.
 */
export const pass = (milliseconds: number): Promise<void> => setTimeout(milliseconds).then(turn);

export const NOTHING: ConsumeRequest = {
  open: null,
  creditMessages: 0,
  creditBytes: 0,
  settleKinds: [],
  settlePartitions: [],
  settleTokenEpochs: [],
  settleTokenCounters: [],
  settleSequences: [],
  settleMilliseconds: [],
  settleReasons: [],
  leave: false,
  withdrawMessages: 0,
  groupMessages: 0,
  reservedMessages: 0,
  seeksQuiet: false,
  taskMessages: 0,
  ping: false,
  settleGroupMessages: [],
};
export const OPEN = {
  topic: 'orders',
  subscription: 's1',
  consumer: 'c',
  session: 'session-1',
  announces: true,
  groupMessagesMax: 0,
  node: 0,
  exactBytes: false,
  resumeGroups: [] as string[],
  resumePartitions: [] as number[],
  resumeRouteEpochs: [] as number[],
  resumeTokenEpochs: [] as number[],
  resumeTokenCounters: [] as number[],
  resumeSequences: [] as number[],
  resumeHeadOffsets: [] as number[],
  resumeHeadAttempts: [] as number[],
  resumeSettledSequences: [] as number[],
  unlistedPartitions: [] as number[],
};

/** A stream to node 1, which leads partitions 0 and 2 of three. */
export function consumeStream() {
  const cluster = new FakeCluster(3, 2);
  cluster.definitions.set(definition(1));
  const responses: DecodedConsumeResponse[] = [];
  const wire = { full: false, ended: [] as unknown[] };
  const session = cluster.client.consume({
    write: (bytes) => {
      responses.push(decodeConsumeResponse(bytes));
      return !wire.full;
    },
    end: (refusal) => wire.ended.push(refusal),
  });
  const send = (request: Partial<ConsumeRequest>): void =>
    session.take(encodeConsumeRequest({ ...NOTHING, ...request }));
  const dispatch = (partition: number): FakeDispatch => {
    const found = cluster.partitions[partition];
    if (found === undefined) throw new Error(`no partition ${partition}`);
    return found.dispatch;
  };
  const events = () => responses.flatMap((response) => response.events);
  const open = async (changes: Partial<typeof OPEN> = {}, credit = 100): Promise<void> => {
    send({ open: { ...OPEN, ...changes }, creditMessages: credit, creditBytes: credit * 1_000 });
    await turn();
  };
  return { cluster, responses, wire, session, send, dispatch, events, open };
}
