import {
  type GetTrendRequest,
  type GetTrendResponse,
  RefusalError,
  type TrendPoint,
} from '@seriatim/protocol';
import type { Identity } from '../../access/identity.ts';
import type { NodeView } from '../../contracts/cluster.ts';
import { CALL_KINDS, callPeer, type PeerCall, servePeer } from '../../peer/call.ts';
import { binary, list, record, varint } from '../../peer/codec.ts';
import type { ApiContext } from '../context.ts';
import { maySee } from './overview-service.ts';
import { requireSubscription } from './subscription-requests.ts';
import type { TrendRecorder } from './trend-recorder.ts';
import { SLOT_MILLISECONDS, SLOTS_MAX, type TrendSample } from './trend-series.ts';

/** The time that a node gets to answer, and to take the newest sample. */
const NODE_MILLISECONDS = 2_000;

type Context = Pick<ApiContext, 'calls' | 'clock' | 'node' | 'state'>;

interface TrendQuestion {
  readonly subscriptions: readonly number[];
  readonly firstSlot: number;
}

/** Asks a node for {@link TrendRecorder.sums}. */
export const TREND: PeerCall<TrendQuestion, readonly TrendSample[]> = {
  kind: CALL_KINDS.trend,
  request: binary(record<TrendQuestion>({ subscriptions: list(varint), firstSlot: varint })),
  answer: binary(
    list(
      record<TrendSample>({
        partitions: varint,
        measured: varint,
        unsettled: varint,
        stored: varint,
        settled: varint,
        failures: varint,
      }),
    ),
  ),
};

/** Answers GetTrend: adds up what each node has recorded. */
export class TrendService {
  readonly #context: Context;
  readonly #recorder: TrendRecorder;

  constructor(context: Context, recorder: TrendRecorder) {
    this.#context = context;
    this.#recorder = recorder;
    servePeer(context.calls, TREND, ({ subscriptions, firstSlot }) =>
      recorder.sums(subscriptions, firstSlot),
    );
  }

  async trend({ topic, name }: GetTrendRequest, identity: Identity): Promise<GetTrendResponse> {
    const { clock, state } = this.#context;
    const shown =
      topic === ''
        ? state
            .topics()
            .flatMap((one) => (maySee(identity, one.name) ? [...state.subscriptions(one.id)] : []))
        : [requireSubscription(state, topic, name).subscription];
    const lastSlot = Math.floor((clock.wallTime() - NODE_MILLISECONDS) / SLOT_MILLISECONDS);
    const firstSlot = Math.max(0, lastSlot - SLOTS_MAX + 1);
    const question = { subscriptions: shown.map(({ id }) => id), firstSlot };
    const answers = await Promise.all(state.nodes().map((node) => this.#ask(node, question)));
    const points: TrendPoint[] = [];
    for (let slot = firstSlot; slot <= lastSlot; slot++) {
      const samples = answers.flatMap((answer) => answer[slot - firstSlot] ?? []);
      if (samples.some(({ partitions }) => partitions > 0)) points.push(pointOf(slot, samples));
    }
    return { intervalMs: SLOT_MILLISECONDS, points };
  }

  async #ask({ id }: NodeView, question: TrendQuestion): Promise<readonly TrendSample[]> {
    const { calls, clock, node } = this.#context;
    if (id === node) return this.#recorder.sums(question.subscriptions, question.firstSlot);
    try {
      return await callPeer(calls, id, TREND, question, clock.now() + NODE_MILLISECONDS);
    } catch (error) {
      if (error instanceof RefusalError) return [];
      throw error;
    }
  }
}

function pointOf(slot: number, samples: readonly TrendSample[]): TrendPoint {
  const sum = (figure: keyof TrendSample): number => samples.reduce((total, one) => total + one[figure], 0);
  return {
    timeMs: slot * SLOT_MILLISECONDS,
    partial: sum('measured') !== Math.max(...samples.map(({ partitions }) => partitions)),
    unsettled: sum('unsettled'),
    stored: sum('stored'),
    settled: sum('settled'),
    failures: sum('failures'),
  };
}
