/** A caller process. It makes each attempt that its parent asks for, and reports the outcome. */
import { Cluster } from '@seriatim/client';
import { type CallOutcome, type CallRequest, outcomeOfError, outcomeOfReceipt } from '@seriatim/testkit';
import { SUBSCRIPTION } from '../steps/account.ts';
import { CALL_MILLISECONDS, grpcCaller, httpCaller } from './wire-callers.ts';

/** `call` and `send` use the SDK. */
export type Way = 'call' | 'send' | 'grpc' | 'http';

export interface Task extends CallRequest {
  readonly number: number;
  readonly way: Way;
  /** For `grpc` and `http`: the node's place in the list of ports. */
  readonly node: number;
}

export type Report = readonly [number: number, outcome: CallOutcome];

const [topic = '', json = '[]'] = process.argv.slice(2);
const ports: { client: number; http: number }[] = JSON.parse(json);
const cluster = new Cluster({ endpoints: ports.map(({ client }) => `127.0.0.1:${client}`), quiet: true });
const producer = cluster.producer();
const wires = {
  grpc: ports.map(({ client }) => grpcCaller(client)),
  http: ports.map(({ http }) => httpCaller(http)),
};
const reports: Report[] = [];

process.on('message', (tasks: readonly Task[]) => {
  for (const task of tasks) void attempt(task).then((outcome) => report([task.number, outcome]));
});
process.on('disconnect', () => process.exit());
process.send?.([]);

async function attempt(task: Task): Promise<CallOutcome> {
  const { group, id, value, way, node } = task;
  if (way === 'grpc' || way === 'http') {
    const call = wires[way][node];
    if (call === undefined) throw new RangeError(`there is no node at place ${node}`);
    return call(topic, task);
  }
  try {
    if (way === 'send') return outcomeOfReceipt(await producer.send(topic, { group, value }, { id }));
    const options = { id, timeout: CALL_MILLISECONDS };
    return { reply: `${await producer.call(topic, SUBSCRIPTION, { group, value }, options)}` };
  } catch (error) {
    const outcome = outcomeOfError(error);
    if (outcome.receipt === undefined) producer.resumeGroup(topic, group);
    return outcome;
  }
}

function report(one: Report): void {
  if (reports.push(one) === 1) setImmediate(() => process.send?.(reports.splice(0)));
}
