/**
 * Samples of every call between nodes, with the bytes that released nodes send for them. Clusters
 * of mixed versions rely on these bytes: add samples, but never change one.
 */

import { CATCH_UP } from '../../src/api/admin/catch-up-all.ts';
import { REPORT } from '../../src/api/admin/node-report.ts';
import { RENEW_OVERVIEW } from '../../src/api/admin/overview-service.ts';
import { RETENTION_PREVIEW } from '../../src/api/admin/retention-preview.ts';
import { TREND } from '../../src/api/admin/trend-service.ts';
import { LATER_STREAM } from '../../src/api/consume/worker-succession.ts';
import { stamped } from '../../src/api/fenced-calls.ts';
import { FORWARDED_LIST, FORWARDED_PRODUCE } from '../../src/api/forwarding.ts';
import { HEAP_USE } from '../../src/api/heap-guard.ts';
import { ImagePages } from '../../src/backup/image-pages.ts';
import { CUT, SHARD_LOG, shardImage } from '../../src/backup/service.ts';
import { SHARE_FENCES } from '../../src/control/attempt-fences.ts';
import { META_INDEX } from '../../src/control/catch-up.ts';
import { META_COMMAND } from '../../src/control/client.ts';
import { AGENT } from '../../src/control/member/node-agent.ts';
import { TELL_MEMORY } from '../../src/node/memory/memory-budget.ts';
import { RECORDS } from '../../src/node/replica-links.ts';
import { ADMINISTRATION } from '../../src/partition-calls/administration.ts';
import { CHANGES } from '../../src/partition-calls/changes.ts';
import { OPEN_WRITER } from '../../src/partition-calls/open-writer.ts';
import { APPEND } from '../../src/partition-calls/partition-appender.ts';
import { readRange } from '../../src/partition-calls/read-range.ts';
import { ASK_REPLIES, TELL_REPLIES } from '../../src/partition-calls/replies.ts';
import { FIND_GROUPS, LIST_GROUPS, SCREEN_GROUPS } from '../../src/partition-calls/sleeping-groups.ts';
import { GROUP_STATUS, PARTITION_STATUS } from '../../src/partition-calls/status.ts';
import {
  CANCEL_TIMER,
  HANDLER_TIMERS,
  LIST_TIMERS,
  TIMER_MESSAGES,
} from '../../src/partition-calls/timers.ts';
import type { PeerCall } from '../../src/peer/call.ts';
import { RELAY } from '../../src/peer/relay-link.ts';
import { RealClock } from '../../src/runtime/real-clock.ts';

/** A value, and its bytes. */
type Sample = readonly [value: unknown, bytes: Buffer];

export interface SampleCall {
  readonly call: PeerCall<unknown, unknown>;
  readonly requests: readonly Sample[];
  readonly answers: readonly Sample[];
}

const hex = (digits: string): Buffer => Buffer.from(digits, 'hex');
const utf8 = (text: string): Buffer => Buffer.from(text);
const json = (text: string): Sample => [JSON.parse(text), utf8(text)];
const unchanged = (text: string): Sample => [utf8(text), utf8(text)];
const samples = <Request, Answer>(
  call: PeerCall<Request, Answer>,
  requests: readonly Sample[],
  answers: readonly Sample[],
): SampleCall => ({ call: call as PeerCall<unknown, unknown>, requests, answers });

const shard = 5;
const BODY = '7a031a01617a031a0162';
const batch = {
  shard,
  producerId: 900,
  producerEpoch: 1,
  runs: 2,
  groupStart: [4, 9],
  groupEnd: [5, 10],
  routeEpoch: [1, 2],
  count: [1, 1],
  producerSequence: [3, 4],
  checksum: [7, 8],
  bodyEnd: [5, 10],
  body: hex(BODY),
};
const receipt = {
  type: 'receipt',
  timestamp: 1.7e12,
  status: [0, 2],
  firstOffset: [300, 0],
  firstSequence: [4, 0],
};
const late = { code: 'DEADLINE', message: 'late' };
const members = [
  { replica: 2, state: 'replicate', match: 8, active: true, learner: false },
  { replica: 3, state: 'snapshot', match: 0, active: false, learner: true },
];
const status = {
  leads: true,
  term: 3,
  highWatermark: 300,
  lowWatermark: 2,
  lastIndex: 9,
  groups: 4,
  members,
};
const search = { sequence: 7, outcome: 'open', low: 1, high: 9, probeFrom: 3, probeNext: 4 } as const;
const sleeper = { routeEpoch: 1, lastSequence: 300, lastOffset: 6, lastTimestamp: 1.7e12 };
const read = { shard, offset: 300, bytesMax: 1000, waitMilliseconds: 50 };
const range = {
  baseOffset: 3,
  nextOffset: 5,
  runLengths: [2],
  runSequences: [7],
  runRouteEpochs: [1],
  runTimestampsMs: [1.7e12],
  runOffsets: [3],
  body: [hex(BODY)],
};
const frame = (type: string, body = '', taken = 0) => ({ stream: 's', type, taken, body: utf8(body) });
const sealed = { groups: ['a'], records: Uint8Array.of(1, 2) };

const PLAIN_CALLS = {
  1: samples(
    APPEND,
    [
      [batch, hex(`0105840701020401010103070000000504010201040800000005${BODY}`)],
      [
        { ...batch, expectedSequence: [0, 6] },
        hex(`02058407010204010101030007000000050401020104060800000005${BODY}`),
      ],
      [
        {
          ...batch,
          expectedSequence: [0, 9],
          timers: [
            null,
            {
              timersOnly: true,
              changes: [
                { name: 'ü', cancel: false, afterMs: 300, atMs: 0, message: hex('120176') },
                { name: 't', cancel: true, afterMs: 0, atMs: 0, message: null },
              ],
            },
          ],
        },
        hex(
          `030584070102040101010300070000000500040102010409080000000501010202c3bc00ac02000103120176017401000000${BODY}`,
        ),
      ],
      [
        { ...batch, parts: [null, { count: [1], ids: Int32Array.of(1, 2, 3, 4, -1) }] },
        hex(
          `07020001010101000000020000000300000004000000ffffffff0105840701020401010103070000000504010201040800000005${BODY}`,
        ),
      ],
    ],
    [
      [
        { ...receipt, errors: [{ run: 1, ...late }] },
        hex('010080d095ffbc310200ac0204020000010108444541444c494e45046c617465'),
      ],
      [
        {
          ...receipt,
          errors: [{ run: 1, ...late, currentSequence: 3 }],
          elsewhere: [{ run: 0, partition: 2 }],
        },
        hex('020080d095ffbc310200ac0204020000010108444541444c494e45046c61746504010002'),
      ],
      [{ type: 'refusal', notApplied: true, ...late }, hex('01010108444541444c494e45046c617465')],
    ],
  ),
  2: samples(
    META_COMMAND,
    [unchanged('\x02\x01{"type":"replaceReplicas","node":1,"token":"t","time":7}')],
    [
      [
        { index: 12, result: { type: 'replica', replica: 9, members: [] } },
        utf8('{"version":1,"index":12,"result":{"type":"replica","replica":9,"members":[]}}'),
      ],
    ],
  ),
  3: samples(
    AGENT,
    [json('{"type":"holds","shards":[5]}')],
    [json('{"done":false,"reason":"1 shards held","shards":[5]}')],
  ),
  4: samples(
    PARTITION_STATUS,
    [[{ shard }, hex('0105')]],
    [
      [{ ...status, sleepingGroups: 0 }, hex('010103ac02020904020201080103020002')],
      [{ ...status, sleepingGroups: 300 }, hex('010103ac02020904020201080103020002ac02')],
    ],
  ),
  5: samples(
    GROUP_STATUS,
    [[{ shard, groups: ['a', 'grün'] }, hex('0105020161056772c3bc6e')]],
    [
      [
        [null, { routeEpoch: 1, lastSequence: 300, lastOffset: -1, lastTimestamp: 1.7e12 }],
        hex('0102000101ac020080d095ffbc31'),
      ],
    ],
  ),
  6: samples(
    readRange(),
    [
      [{ ...read, from: 'latest', confirm: true, group: '', routeEpoch: 0 }, hex('010502ac02e807320100')],
      [
        { ...read, from: 'offset', confirm: false, group: 'grün', routeEpoch: 2 },
        hex('020500ac02e8073200056772c3bc6e02'),
      ],
      [
        { ...read, from: 'offset', confirm: false, group: 'grün', routeEpoch: 2, search },
        hex('020500ac02e8073200056772c3bc6e02070001090304'),
      ],
    ],
    [
      [
        { highWatermark: 9, range, stay: { isOver: true, earlier: [], lastSequence: 8 }, search },
        hex(`1e000000020903050102010701010180d095ffbc3101030100080000070001090304${BODY}`),
      ],
      [{ highWatermark: 9, range, stay: null }, hex(`13000000010903050102010701010180d095ffbc310103${BODY}`)],
      [
        { highWatermark: 9, range, stay: { isOver: true, earlier: [{ partition: 4, routeEpoch: 1 }] } },
        hex(`17000000020903050102010701010180d095ffbc31010301010401${BODY}`),
      ],
    ],
  ),
  7: samples(
    ADMINISTRATION,
    [
      [
        { shard, method: 'seal', values: [[{ group: 'a', routeEpoch: 1 }]] },
        utf8('\x01\x05\x09[[{"group":"a","routeEpoch":1}]]'),
      ],
      [
        { shard, method: 'install', values: [2, sealed] },
        utf8('\x01\x05\x0a[2,{"groups":["a"],"records":"AQI="}]'),
      ],
    ],
    [
      [sealed, utf8('\x01{"groups":["a"],"records":"AQI="}')],
      [null, utf8('\x01null')],
    ],
  ),
  26: samples(
    OPEN_WRITER,
    [
      [
        { shard, producerId: 900, epoch: 2, groups: [{ name: utf8('group'), routeEpoch: 1 }] },
        hex('010584070201010567726f7570'),
      ],
    ],
    [[[{ known: true, lastProducerSequence: 300, lastGroupSequence: 70_000 }], hex('010101ac02f0a204')]],
  ),
  27: samples(META_INDEX, [[null, hex('')]], [[300, hex('0000000000c07240')]]),
  28: samples(RECORDS, [unchanged('asked')], [unchanged('found')]),
  29: samples(
    REPORT,
    [[null, hex('')]],
    [json('{"version":"1","node":2,"partitions":[],"subscriptions":[]}')],
  ),
  47: samples(
    RETENTION_PREVIEW,
    [json('{"retentionMs":1,"retentionBytes":0,"deleted":false,"subscription":2,"shard":5}')],
    [json('{"messages":3,"unsettled":[]}')],
  ),
  60: samples(CUT, [json('{"step":"look"}')], [json('[{"shard":1,"index":9,"term":2}]')]),
  61: samples(SHARD_LOG, [json('{"shard":1,"firstIndex":1,"lastIndex":2}')], [unchanged('')]),
  62: samples(
    shardImage(new ImagePages(new RealClock())),
    [json('{"shard":1,"reader":"r","page":0}')],
    [unchanged('\x01\x01\x02ab')],
  ),
  63: samples(
    RELAY,
    [
      [
        [frame('open', '{"name":"a","createdMs":7,"address":"::1"}'), frame('message', 'ab')],
        utf8('\x01\x02\x01s\x00\x00*{"name":"a","createdMs":7,"address":"::1"}\x01s\x01\x00\x02ab'),
      ],
      [
        [
          frame('ready', '', 300),
          frame('full', '', 1),
          frame('half-close'),
          frame('shut-down'),
          frame('end'),
        ],
        hex('0105017302ac02000173030100017304000001730500000173060000'),
      ],
    ],
    [
      [[], hex('0100')],
      [['s'], hex('01010173')],
    ],
  ),
  64: samples(
    FIND_GROUPS,
    [[{ shard, applied: 9, names: [utf8('a'), utf8('grün')] }, hex('010509020161056772c3bc6e')]],
    [[{ applied: 10, groups: [{ ...sleeper, at: 1, index: 8 }] }, hex('010a0101ac020780d095ffbc310108')]],
  ),
  65: samples(
    LIST_GROUPS,
    [[{ shard, applied: 9, from: 1000, prefix: 'a' }, hex('010509e8070161')]],
    [[{ next: 2000, groups: [{ ...sleeper, group: 'ab' }] }, hex('01d00f0101ac020780d095ffbc31026162')]],
  ),
  66: samples(
    LIST_TIMERS,
    [
      json('{"shard":5,"route":null,"limit":9}'),
      json('{"shard":5,"route":{"group":"a","routeEpoch":2},"limit":9}'),
    ],
    [json('{"timers":[{"group":"a","name":"t","dueMs":1700000000000,"messageBytes":3}],"total":4}')],
  ),
  67: samples(
    CANCEL_TIMER,
    [
      json('{"shard":5,"route":{"group":"a","routeEpoch":2},"name":"t"}'),
      json(
        '{"shard":5,"route":{"group":"a","routeEpoch":2},"name":"t","only":{"dueMs":9,"subscription":"s"}}',
      ),
    ],
    [json('{"cancelled":true}')],
  ),
  79: samples(
    HANDLER_TIMERS,
    [json('{"shard":5,"route":{"group":"a","routeEpoch":2},"subscription":3}')],
    [
      [
        [
          {
            name: 't',
            due: 9,
            message: Buffer.from('m'),
            origin: { subscription: 3, generation: 1, first: 4, last: 5, inOrder: true },
            fired: { sequence: 6, offset: 7 },
          },
        ],
        hex('0101017409016d010301040501010607'),
      ],
    ],
  ),
  68: samples(HEAP_USE, [[null, hex('')]], [[80, hex('0150')]]),
  69: samples(LATER_STREAM, [[{ worker: 'a', number: 2 }, hex('01016102')]], [[null, hex('')]]),
  70: samples(
    FORWARDED_PRODUCE,
    [
      [{ origin: { name: 'a', createdMs: 2, address: 'b' }, request: utf8('c') }, hex('0101610201620163')],
      [
        {
          origin: { name: 'a', createdMs: 2, address: 'b' },
          request: utf8('c'),
          attempt: { client: 'd', number: 3, givenUp: [1] },
        },
        hex('01016102016201630164030101'),
      ],
    ],
    [unchanged('response')],
  ),
  71: samples(
    FORWARDED_LIST,
    [json('{"origin":{"name":"a","createdMs":2,"address":"b"},"name":"ListTopics","request":{}}')],
    [json('{"topics":[]}')],
  ),
  80: samples(CATCH_UP, [[null, hex('')]], [[null, hex('')]]),
  100: samples(
    CHANGES,
    [
      [
        { shard, asker: 2, term: 3, after: 300, waitMilliseconds: 50, filter: hex('80') },
        hex('01050203ac02320180'),
      ],
    ],
    [
      [{ term: 3, index: 4, highWatermark: 9, firstOffset: 7, hashes: [300] }, hex('01030409070101ac02')],
      [{ term: 3, index: 4, highWatermark: 9, firstOffset: 0, hashes: null }, hex('010304090000')],
    ],
  ),
  112: samples(
    SCREEN_GROUPS,
    [[{ shards: [{ shard, applied: 9 }], names: [utf8('a'), utf8('b')] }, hex('010105090201610162')]],
    [[[[], null, [1]], hex('0103010000010101')]],
  ),
  118: samples(
    ASK_REPLIES,
    [
      [
        {
          asker: 'a',
          questions: [
            {
              id: 2,
              shard,
              subscription: 3,
              milliseconds: 50,
              messages: [{ group: 'g', offset: 7, sequence: 8, routeEpoch: 9 }],
            },
          ],
          cancelled: [1],
        },
        hex('01016101020503320101670708090101'),
      ],
    ],
    [[null, hex('')]],
  ),
  119: samples(
    TELL_REPLIES,
    [
      [
        {
          asker: 'a',
          answers: [{ id: 2, place: 3, answer: { reply: utf8('r'), code: '', message: '' } }],
          lost: [1],
        },
        hex('010161010203017200000101'),
      ],
      [
        {
          asker: 'a',
          answers: [
            {
              id: 2,
              place: 3,
              answer: { reply: utf8(''), code: 'c', message: 'm', reason: 'r', stepOutcome: 's' },
            },
          ],
          lost: [],
        },
        hex('010161010203000163016d0001720173'),
      ],
      [
        {
          asker: 'a',
          answers: [
            {
              id: 2,
              place: 3,
              answer: { reply: utf8(''), code: 'c', message: 'm', reason: 'r', stepOutcome: 's' },
            },
            { id: 2, place: 4, answer: { reply: utf8('r'), code: '', message: '', refused: true } },
          ],
          lost: [],
        },
        hex('010161020203000163016d020401720000000172017301'),
      ],
    ],
    [[null, hex('')]],
  ),
  122: samples(
    TIMER_MESSAGES,
    [json('{"shard":5,"route":{"group":"a","routeEpoch":2}}')],
    [
      [
        [
          {
            name: 't',
            dueMs: 9,
            subscription: 's',
            key: utf8('k'),
            value: utf8('v'),
            headers: [{ name: 'h', value: utf8('i') }],
          },
        ],
        hex('01010174090173016b01760101680169'),
      ],
    ],
  ),
};

const withStamp = ({ call, requests, answers }) =>
  samples(
    stamped(call),
    requests.map(([request, bytes]) => [
      { attempts: ['a'], fences: ['b'], shard, request },
      Buffer.concat([hex('01010161010162'), bytes]),
    ]),
    answers,
  );

/** The calls by their numbers on the wire. */
export const SAMPLE_CALLS = {
  ...PLAIN_CALLS,
  136: samples(
    TREND,
    [[{ subscriptions: [7, 8], firstSlot: 9 }, hex('0102070809')]],
    [
      [
        [{ partitions: 8, measured: 2, unsettled: 3, stored: 4, settled: 5, failures: 6 }],
        hex('0101080203040506'),
      ],
    ],
  ),
  123: withStamp(PLAIN_CALLS[1]),
  124: withStamp(PLAIN_CALLS[7]),
  125: withStamp(PLAIN_CALLS[67]),
  127: samples(
    TELL_MEMORY,
    [
      [
        { pressure: 'short', usedBytes: 5, bytesMax: 6, heavy: [{ topic: 7, use: 'ids', bytes: 4 }] },
        hex('0102050601070104'),
      ],
    ],
    [[null, hex('')]],
  ),
  126: samples(SHARE_FENCES, [[['a'], hex('01010161')]], [[null, hex('')]]),
  139: samples(RENEW_OVERVIEW, [[null, hex('')]], [[null, hex('')]]),
};
