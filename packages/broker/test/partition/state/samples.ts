/** Samples of each command, and of each part of a group. golden-bytes.json has their bytes. */
import type { Entry, Index, Term } from '@seriatim/raft';
import { AppendBuilder } from '../../../src/partition/leader/append/append-builder.ts';
import { encodeAwaitRoute } from '../../../src/partition/state/await-route.ts';
import {
  COMMAND_DROP_TIMERS,
  COMMAND_END,
  encodeForget,
  encodeOpenWriter,
  encodeRemoveBefore,
} from '../../../src/partition/state/command.ts';
import { encodeCompressed } from '../../../src/partition/state/compressed-append.ts';
import { ALL_SENDS_SO_FAR, encodeDeleteGroup } from '../../../src/partition/state/delete-command.ts';
import { encodeForgetReasons } from '../../../src/partition/state/forget-reasons.ts';
import {
  encodeInstall,
  encodeSeal,
  installationOf,
  sealedRecords,
} from '../../../src/partition/state/group-move.ts';
import {
  EXPIRED,
  encodeCheckIds,
  encodeExpireIds,
  encodeReviewMovedIds,
} from '../../../src/partition/state/ids/id-commands.ts';
import { encodeInstallIds } from '../../../src/partition/state/ids/id-pieces.ts';
import { PartitionState } from '../../../src/partition/state/partition-state.ts';
import { encodeReplyCopies, encodeReplyExpiry } from '../../../src/partition/state/replies/reply-command.ts';
import {
  COMMAND_SLEEP_AGAIN,
  decodeSleep,
  encodeLastingSleep,
  encodeLastingWake,
  encodeSleep,
  encodeWake,
} from '../../../src/partition/state/sleep-command.ts';
import { encodeCarry } from '../../../src/partition/state/steps/carry-command.ts';
import {
  COMMAND_CARRY_STATES,
  COMMAND_DROP_STATES,
  encodeForwarded,
  encodeReleaseMarks,
  encodeReleaseMarksExcept,
  encodeSteps,
  encodeStuck,
  encodeValues,
} from '../../../src/partition/state/steps/step-command.ts';
import {
  encodeAction,
  encodePosition,
  encodeProgress,
  encodeSessions,
} from '../../../src/partition/state/subscription-command.ts';
import {
  FLAG_PAUSED,
  NO_ROW,
  type Row,
  SubscriptionRows,
} from '../../../src/partition/state/subscription-rows.ts';

export const ENDS = [{ group: 0, routeEpoch: 1, lastSequence: 1 }];
const ROUTES = [{ group: 'g', routeEpoch: 1 }];
const HEAD = { time: 5, subscription: 1, generation: 1 };
const TOTALS = { floor: 1, done: 1, lost: 0 };
const PIN = encodePosition({ ...HEAD, type: 'pin', operation: 1, floor: 0, done: 0 });
const ID = Int32Array.of(1, -2, 3, 4, 99);
const VALUE = { group: 0, replaces: 0, stored: Uint8Array.of(1, 2, 3) };

export const hex = (...chunks: Uint8Array[]): string => Buffer.concat(chunks).toString('hex');

export function entryOf(data: Uint8Array, index = 1): Entry {
  return { index: index as Index, term: 1 as Term, type: 'command', data };
}

export function apply(state: PartitionState, ...commands: Uint8Array[]): PartitionState {
  for (const data of commands) state.apply([entryOf(data, state.appliedIndex + 1)]);
  return state;
}

/** A partition with subscription 1, after these commands. */
export const stateAfter = (...commands: Uint8Array[]): PartitionState =>
  apply(new PartitionState({ tailBytesMax: 0 }), PIN, ...commands);

/** The first message of the group `g`, which gets the number 0. Producer 7 sends it. */
function append(add?: (builder: AppendBuilder) => void): Uint8Array {
  const builder = new AppendBuilder();
  builder.begin(1_000, 0);
  builder.newGroup(0, Buffer.from('g'), 0, 1);
  add?.(builder);
  builder.run(0, builder.producer(7, 1), 1, 1, 1, 1, 99, 3);
  builder.body(Uint8Array.of(0x7a, 1, 65));
  return builder.finish();
}

function rowsWith(values: Partial<Row>): SubscriptionRows {
  const rows = new SubscriptionRows();
  rows.setRow(rows.add(1), { ...NO_ROW, routeEpoch: 1, settled: 1, next: 1, ...values });
  return rows;
}

const progress = (values: Partial<Row>): Uint8Array => encodeProgress(HEAD, TOTALS, rowsWith(values), [1]);
const PAUSE = encodeAction(
  { ...HEAD, action: 0, headBefore: 1, who: 'ann', why: 'test', replacement: new Uint8Array(0) },
  TOTALS,
  rowsWith({ flags: FLAG_PAUSED }),
  1,
);
const STEPS = encodeSteps(
  { ...HEAD, inner: progress({}), values: [VALUE], source: 's' },
  [{ key: 1, topic: 2 as never, group: 'h', isTimers: false, bytes: Uint8Array.of(9) }],
  16,
);

const REPLY = {
  offset: 0,
  group: 0,
  routeEpoch: 1,
  sequence: 1,
  name: Buffer.from('g'),
  value: Uint8Array.of(7),
};
const REPLIED = encodeSteps(
  { ...HEAD, inner: progress({}), values: [], source: 's', replies: [REPLY] },
  [],
  16,
);

/** Seals the group, and returns the command that installs it elsewhere. */
export function moveOut(state: PartitionState): Uint8Array {
  apply(state, encodeSeal(ROUTES));
  const sealed = sealedRecords(state, 3, ROUTES, () => false);
  return encodeInstall(installationOf(stateAfter(), 2, sealed, [0]));
}

export const sleepOf = (state: PartitionState): Uint8Array => encodeSleep(state, 0, [0]);
export const wakeOf = (sleep: Uint8Array): Uint8Array => encodeWake(decodeSleep(1, sleep).records);

export const lastingSleepOf = (state: PartitionState): Uint8Array =>
  encodeLastingSleep(state, state.sleep.lastIndex, { timestamp: 2_000, reviewedBefore: 500 }, [0]);
/** `index` is that of the sleep command. */
export const lastingWakeOf = (sleep: Uint8Array, index: number): Uint8Array =>
  encodeLastingWake({ bounds: null, records: decodeSleep(index, sleep).records });

interface PartSample {
  /** Commands that give group 0 the part. */
  readonly commands: Uint8Array[];
  has(state: PartitionState): boolean;
  /** What the part must do: go along in a move, and keep its group from ending and sleeping. */
  readonly moves: boolean;
  readonly reason: string | null;
}

export const PART_SAMPLES: Record<string, PartSample> = {
  writers: {
    commands: [append()],
    has: ({ records }) => records.writer(0, 7) !== null,
    moves: true,
    reason: null,
  },
  progress: {
    commands: [append(), PAUSE],
    has: ({ subscriptions }) => subscriptions.get(1)?.rows.flagsOf(1) === FLAG_PAUSED,
    moves: false,
    reason: 'progress',
  },
  deadLetters: {
    commands: [append(), progress({ deadLetters: 4 })],
    has: ({ subscriptions }) => subscriptions.get(1)?.rows.deadLettersOf(1) === 4,
    moves: false,
    reason: null,
  },
  timers: {
    commands: [
      append((builder) => builder.timers(0, [{ name: 't', due: 9_000, message: Uint8Array.of(8) }])),
    ],
    has: ({ timers }) => timers.of(0)[0]?.due === 9_000,
    moves: true,
    reason: 'timers',
  },
  state: {
    commands: [append(), STEPS],
    has: ({ steps }) => steps.pointer(1, 0)?.length === 3,
    moves: false,
    reason: 'state',
  },
  marks: {
    commands: [append((builder) => builder.mark('s', 6))],
    has: ({ steps }) => steps.marks.of('s', 0) === 6,
    moves: true,
    reason: 'marks',
  },
  ids: {
    commands: [append((builder) => builder.id(ID, 0))],
    has: ({ ids }) => ids.find(0, ID, 0) !== null,
    moves: true,
    reason: 'ids',
  },
};

const WITH_TIMER = PART_SAMPLES.timers?.commands ?? [];
const WITH_ID = PART_SAMPLES.ids?.commands ?? [];
const SLEEP = sleepOf(stateAfter(append()));
const SLEPT = [append(), SLEEP];
const LASTING_SLEEP = lastingSleepOf(stateAfter(...WITH_TIMER, STEPS));
/** The steps command has the index 3. */
const STORED = [{ ...VALUE, replaces: 3 }];
const SEND = { key: 1, topic: 2 as never, group: 'h', isTimers: false, bytes: Uint8Array.of(9), source: 's' };
/** Of three sends, the second one has arrived. */
const CARRY = encodeCarry({
  subscription: 1,
  first: 1,
  last: 3,
  sends: [1, 3].map((position) => ({ ...SEND, position })),
});

const deletion = (keepsIds: boolean) =>
  encodeDeleteGroup({
    keepsIds,
    group: 0,
    routeEpoch: 1,
    marks: [{ source: 's', position: ALL_SENDS_SO_FAR }],
    actions: [
      encodeSteps(
        { ...HEAD, inner: progress({}), values: [{ ...VALUE, stored: new Uint8Array(0) }], source: 's' },
        [],
        0,
      ),
    ],
  });

/** For each command, a log that ends with it. */
export const COMMAND_SAMPLES: Record<string, Uint8Array[]> = {
  append: [append()],
  removeBefore: [append(), encodeRemoveBefore({ timestamp: 5, lowWatermark: 1, firstIndex: 2 })],
  openWriter: [encodeOpenWriter({ timestamp: 5, producerId: 7, epoch: 2 })],
  forget: [append(), encodeForget(ENDS)],
  seal: [append(), encodeSeal(ROUTES)],
  install: [moveOut(stateAfter(append()))],
  position: [encodePosition({ ...HEAD, generation: 2, type: 'pin', operation: 2, floor: 0, done: 0 })],
  progress: [append(), progress({})],
  groupAction: [append(), PAUSE],
  sessions: [encodeSessions({ ...HEAD, attached: ['a'], gone: ['b'], tokenEpoch: 3 })],
  end: [append(), PAUSE, progress({}), encodeForget(ENDS, COMMAND_END)],
  sleep: SLEPT,
  wake: [...SLEPT, wakeOf(SLEEP)],
  sleepAgain: [...SLEPT, wakeOf(SLEEP), encodeForget(ENDS, COMMAND_SLEEP_AGAIN)],
  dropTimers: [...WITH_TIMER, encodeSeal(ROUTES), encodeForget(ENDS, COMMAND_DROP_TIMERS)],
  steps: [append(), STEPS],
  repliedSteps: [append(), REPLIED],
  expireReplies: [append(), REPLIED, encodeReplyExpiry({ time: 2_000, end: 1, renewed: [0] })],
  carryReplies: [append(), REPLIED, encodeReplyCopies([{ subscription: 1, replaces: 3, reply: REPLY }])],
  carryStates: [append(), STEPS, encodeValues(COMMAND_CARRY_STATES, 1, STORED)],
  dropStates: [append(), STEPS, encodeValues(COMMAND_DROP_STATES, 1, STORED)],
  forwarded: [append(), STEPS, encodeForwarded(1, 1)],
  releaseMarks: [append((builder) => builder.mark('s', 6)), encodeReleaseMarks(new Map([['s', 6]]))],
  carrySends: [append(), STEPS, STEPS, STEPS, CARRY],
  releaseMarksExcept: [
    append((builder) => builder.mark('s', 6)),
    encodeReleaseMarksExcept('s', { position: 9, exceptions: [['g', 5]] }),
  ],
  stuck: [append(), STEPS, encodeStuck(1, 1)],
  lastingSleep: [...WITH_TIMER, STEPS, LASTING_SLEEP],
  lastingWake: [...WITH_TIMER, STEPS, LASTING_SLEEP, lastingWakeOf(LASTING_SLEEP, 4)],
  deleteGroup: [...WITH_TIMER, STEPS, PAUSE, deletion(false)],
  deleteContents: [...WITH_ID, STEPS, PAUSE, deletion(true)],
  checkIds: [...WITH_ID, encodeCheckIds({ now: 9, halfBefore: 2, subscriptions: [1] })],
  expireIds: [...WITH_ID, encodeExpireIds({ now: 9, dueBefore: 2, overdueBefore: 0, subscriptions: [1] })],
  reviewMovedIds: [
    ...WITH_ID,
    encodeSeal(ROUTES),
    encodeReviewMovedIds([
      { group: 0, routeEpoch: 1, stamp: 9, isHeld: true, isChecked: true },
      { group: 0, routeEpoch: 2, stamp: EXPIRED, isHeld: false, isChecked: false },
    ]),
  ],
  awaitRoute: [encodeAwaitRoute(300)],
  forgetReasons: [
    append(),
    PAUSE,
    progress({}),
    encodeForget(ENDS, COMMAND_END),
    encodeForgetReasons(ROUTES[0].group),
  ],
  compressedAppend: [
    encodeCompressed(append(), [{ start: 0, end: 3, stored: Buffer.from('0b01807a014103', 'hex') }]),
  ],
  installIds: [
    moveOut(stateAfter(...WITH_ID)),
    encodeInstallIds({
      group: 'g',
      routeEpoch: 2,
      origin: 1,
      count: 3,
      from: 1,
      records: new Uint8Array(32).fill(7),
    }),
  ],
};

/** The last command of a log, and the image after it. */
export function commandBytes(log: Uint8Array[]): Record<string, string> {
  return { command: hex(...log.slice(-1)), image: hex(...stateAfter(...log).image()) };
}

/** The image, the sleep command and the install command of the group that a log makes. */
export function partBytes(log: Uint8Array[]): Record<string, string> {
  const state = stateAfter(...log);
  return { image: hex(...state.image()), sleep: hex(sleepOf(state)), install: hex(moveOut(state)) };
}
