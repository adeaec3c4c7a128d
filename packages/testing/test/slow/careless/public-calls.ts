/** A correct call of each public method, with every argument and option that it has. */
import { IncomingMessage, ServerResponse } from 'node:http';
import { Socket } from 'node:net';
import * as client from '@seriatim/client';
import { content, SCHEMA, type Scene } from './scene.ts';

/** The arguments in their order, by the names that errors give them. */
export type Arguments = Readonly<Record<string, unknown>>;

export interface PublicCall {
  readonly given: (scene: Scene) => Arguments;
  /** It returns no promise and no iterator, so it throws at once. */
  readonly throws?: true;
  /** What the broker of the scene answers to the correct call. Default: success. */
  readonly refusal?: string;
}

export interface Subject {
  readonly make: (scene: Scene) => object | Promise<object>;
  /** By the name of the method. A function alone stands for `{ given }`. */
  readonly calls: Readonly<Record<string, PublicCall | PublicCall['given']>>;
}

export const none = (): Arguments => ({});
const now = (given: PublicCall['given']): PublicCall => ({ given, throws: true });
const refused = (refusal: string, given: PublicCall['given']): PublicCall => ({ given, refusal });

const limit = () => ({ timeout: 5_000 });
const call = () => ({ ...limit(), signal: new AbortController().signal });
const actor = () => ({ ...call(), who: 'me', why: 'test' });
const onlyOptions = (): Arguments => ({ options: call() });
const topic = 't';
const place = { topic, name: 's' };
const group = { ...place, group: 'g' };
const message = () => ({ group: 'g', ...content() });
const groupOptions = () => ({ ...call(), expectedSequence: 1 });
const withoutSteps = (given: PublicCall['given']): PublicCall => refused('INVALID_SUBSCRIPTION', given);
const receipt = () => ({ group: 'g', partition: 0, offset: 0, sequence: 1, routeEpoch: 1 });
const TYPED_CALLING = {
  call: withoutSteps(() => ({
    subscription: 's',
    message: { ...message(), value: { value: 1 } },
    options: { ...call(), id: 'pay-17', schema: SCHEMA },
  })),
  reply: withoutSteps(() => ({
    subscription: 's',
    receipt: receipt(),
    options: { ...call(), schema: SCHEMA },
  })),
};
const topicSettings = () => ({
  partitions: 2,
  retention: '12d',
  retentionBytes: 1e9,
  groupsMax: 100,
  groupTtl: '12d',
  cleanupInterval: '20m',
  idWindow: '20m',
  autoBalance: 0,
  holdTimers: 0,
  compress: 0,
});
const subscriptionSettings = () => ({
  maxDeliveries: 3,
  poisonPolicy: 'park',
  deadLetterTopic: '',
  lease: 5_000,
  retainUnread: true,
  backoff: 10,
  backoffMax: 100,
});
const replacement = () => {
  const { key, value, headers } = content();
  return { type: 'replace', key, value, headers };
};
const identity = (): Arguments => ({
  identity: { name: 'app', allow: ['produce:t'], limits: { connections: 5 } },
  options: call(),
});
const reading = () => ({ partition: 0, group: 'g', from: 0, untilEnd: true, ...call() });
const producerConfig = () => ({ ...client.DEFAULT_PRODUCER_CONFIG, producerName: 'named' });
const consuming = () => ({ ...client.DEFAULT_CONSUMER_CONFIG, subscription: 's', name: 'worker' });
const entity = () => ({
  state: SCHEMA,
  methods: { add: { input: SCHEMA, output: SCHEMA, internal: false } },
});
const node = (): Arguments => ({ id: 9, options: call() });

const CLOSING = { close: () => ({ options: limit() }), 'Symbol.asyncDispose': none };
const RUNNING = {
  ...CLOSING,
  abort: none,
  run: () => {
    const handled = new AbortController();
    const options = { concurrency: 2, signal: handled.signal, close: 1_000 };
    return { handler: () => handled.abort(), options };
  },
  'run with batches': () => {
    const handled = new AbortController();
    return { handler: () => handled.abort(), options: { batch: 10, signal: handled.signal } };
  },
  'run with tasks': () => {
    const handled = new AbortController();
    return { handler: () => handled.abort(), options: { messagesPerTask: 10, signal: handled.signal } };
  },
};
const SETTLING = {
  ack: none,
  ackAndWait: none,
  nack: now(() => ({ options: { delay: 10, reason: 'failed' } })),
  reject: now(() => ({ reason: 'failed' })),
  postpone: now(() => ({ delay: 1_000, reason: 'busy' })),
  extend: now(() => ({ milliseconds: 1_000 })),
};

const connecting = ({ clientOptions: { endpoints, clock, transport } }: Scene) => ({
  endpoints: [...endpoints],
  backoff: { ...client.DEFAULT_BACKOFF },
  quiet: true,
  token: 'secret',
  // As instances, they count as one value each.
  clock: Object.create(clock as object),
  transport: Object.create(transport as object),
});
export const sharing = now(({ cluster }) => ({ options: { cluster } }));
export const owning = now((scene) => ({ options: connecting(scene) }));
const handling = now(({ cluster }) => ({
  entity: cluster.entity('e', { state: SCHEMA, methods: { add: {} } }),
  options: { authorize: Boolean, prefix: '/e', bodyBytesMax: 100, ...limit(), onError: String },
}));

/** The functions and constructors that the package exports. */
export const EXPORTS: Subject['calls'] = {
  Cluster: owning,
  Reader: owning,
  PartitionProducer: sharing,
  OrderedProducer: now(({ cluster }) => ({ options: { cluster, ...producerConfig() } })),
  Consumer: now(({ cluster }) => ({ cluster, options: { topic, ...consuming() } })),
  fakeMessage: now(() => ({
    message: { ...message(), topic, partition: 1, offset: 2, sequence: 3, attempt: 4, timestamp: 5 },
  })),
  nodeHandler: handling,
  fetchHandler: handling,
  // A wrong choice of messages does not reject. serve-events.test.ts covers those options.
  serveEvents: ({ cluster }) => {
    const request = Object.assign(new IncomingMessage(new Socket()), { method: 'HEAD' });
    return {
      request,
      response: new ServerResponse(request),
      options: { cluster, data: String, onError: String },
    };
  },
};

export const SUBJECTS: Readonly<Record<string, Subject>> = {
  Cluster: {
    make: ({ clientOptions }) => new client.Cluster(clientOptions),
    calls: {
      consumer: now(() => ({ options: { topic, ...consuming() } })),
      producer: now(() => ({ options: producerConfig() })),
      partitionProducer: none,
      reader: none,
      topic: now(() => ({ topic, options: { schema: SCHEMA } })),
      entity: now(() => ({ name: 'e', definition: entity() })),
      close: none,
    },
  },
  OrderedProducer: {
    make: ({ producer }) => producer,
    calls: {
      send: () => ({ topic, message: message() }),
      'send with options': () => ({ topic, message: message(), options: groupOptions() }),
      'send with an id': () => ({ topic, message: message(), options: { id: 'pay-17' } }),
      'send of a list with an id': () => ({
        topic,
        messages: [message(), message()],
        options: { ...call(), id: 'pay-17' },
      }),
      'send of a list': () => ({ topic, messages: [message(), message()], options: call() }),
      sendOrderedMessages: () => ({ topic, messages: [message(), message()], options: call() }),
      sendSettled: () => ({ topic, messages: [message(), message()], options: call() }),
      sendSingleOrderedMessage: () => {
        const { key, value } = content();
        return { topic, group: 'g', key, value, options: groupOptions() };
      },
      sendMessageGroupBatch: () => ({ topic, group: 'g', messages: [content()], options: groupOptions() }),
      call: withoutSteps(() => ({
        topic,
        subscription: 's',
        message: message(),
        options: { ...call(), id: 'pay-17' },
      })),
      reply: withoutSteps(() => ({ topic, subscription: 's', receipt: receipt(), options: call() })),
      schedule: () => ({ topic, timer: { ...message(), name: 'n', at: Date.now() + 1e9 }, options: call() }),
      cancelTimer: () => ({ topic, timer: { group: 'g', name: 'n' }, options: groupOptions() }),
      resumeGroup: now(() => ({ topic, group: 'g' })),
      whenRoom: none,
      flush: none,
      abort: none,
      ...CLOSING,
    },
  },
  'OrderedProducer with a name': {
    make: ({ cluster }) => new client.OrderedProducer({ cluster, producerName: 'named' }),
    calls: { positions: () => ({ topic, groups: ['g'], options: limit() }) },
  },
  PartitionProducer: {
    make: ({ cluster }) => new client.PartitionProducer({ cluster }),
    calls: { send: () => ({ topic, partition: 0, messages: [content()], options: call() }), close: none },
  },
  TypedTopic: {
    make: ({ typed }) => typed,
    calls: {
      create: () => ({ settings: { ...topicSettings(), idWindow: '5m', replicas: 1 } }),
      createSubscription: () => ({ name: 'new', settings: { ...subscriptionSettings(), start: 'latest' } }),
      ensure: () => ({ settings: topicSettings(), options: call() }),
      ensureSubscription: () => ({ name: 's', settings: subscriptionSettings(), options: call() }),
      producer: now(() => ({ config: producerConfig() })),
      consumer: now(() => ({ options: consuming() })),
      ...TYPED_CALLING,
      read: () => ({ options: reading() }),
      state: refused('INVALID_SUBSCRIPTION', () => ({ name: 's', group: 'g' })),
      states: refused('INVALID_SUBSCRIPTION', () => ({
        name: 's',
        options: { ...call(), prefix: 'g', onError: () => {} },
      })),
      parse: () => ({ message: { value: content().value } }),
    },
  },
  Entity: {
    make: ({ cluster }) => cluster.entity('e', entity()),
    calls: {
      // Each call checks the key.
      of: none,
      serve: () => ({ handlers: { add: () => {} }, options: { concurrency: 2, close: 1_000 } }),
      state: refused('UNKNOWN_TOPIC', () => ({ key: 'g' })),
      states: refused('UNKNOWN_TOPIC', () => ({ options: { ...call(), onError: () => {} } })),
    },
  },
  TypedProducer: {
    make: ({ typed }) => typed.producer({ producerName: 'named' }),
    calls: {
      send: () => ({ message: { ...message(), value: { value: 1 } }, options: groupOptions() }),
      'send with an id': () => ({
        message: { ...message(), value: { value: 1 } },
        options: { id: 'pay-17' },
      }),
      'send of a list': () => ({ messages: [{ ...message(), value: { value: 1 } }], options: call() }),
      ...TYPED_CALLING,
      positions: () => ({ groups: ['g'], options: limit() }),
      schedule: () => ({ timer: { ...message(), value: { value: 1 }, after: 1e9 }, options: call() }),
      cancelTimer: () => ({ timer: { group: 'g', name: 'n' }, options: call() }),
      resumeGroup: now(() => ({ group: 'g' })),
      flush: none,
      ...CLOSING,
    },
  },
  Consumer: {
    make: (scene) => scene.consumer(),
    calls: { ...RUNNING, 'Symbol.asyncIterator': none, flush: none, stop: none },
  },
  TypedConsumer: { make: (scene) => scene.own(scene.typed.consumer({ subscription: 's' })), calls: RUNNING },
  ConsumedMessage: { make: (scene) => scene.message(), calls: SETTLING },
  TypedMessage: { make: (scene) => scene.typedMessage(), calls: SETTLING },
  Reader: {
    make: ({ cluster }) => new client.Reader({ cluster }),
    calls: {
      read: () => ({ options: { topic, ...reading() } }),
      readBatches: () => ({ options: { topic, ...reading() } }),
      close: none,
    },
  },
  'admin.topics': {
    make: ({ cluster }) => cluster.admin.topics,
    calls: {
      create: () => ({
        topic: { name: 'new', replicas: 1, ...topicSettings() },
        options: call(),
      }),
      ensure: () => ({
        topic: { name: topic, ...topicSettings() },
        options: call(),
      }),
      get: () => ({ name: topic, options: call() }),
      list: onlyOptions,
      alter: () => ({ name: topic, changes: topicSettings(), options: call() }),
      delete: () => ({ name: topic, options: call() }),
      discardEmits: { given: () => ({ name: topic, options: call() }), refusal: 'UNKNOWN_TOPIC' },
      discardDamaged: {
        given: () => ({ topic, partition: 0, entry: 1, options: call() }),
        refusal: 'INVALID_REQUEST',
      },
      traffic: () => ({ topic, topGroups: 5, options: call() }),
      previewRetention: () => ({
        change: { topic, retention: '1ms', retentionBytes: 1, subscription: 's', deleted: false },
        options: call(),
      }),
    },
  },
  'admin.subscriptions': {
    make: ({ cluster }) => cluster.admin.subscriptions,
    calls: {
      create: () => ({
        subscription: { topic, name: 'new', start: { offset: 0 }, ...subscriptionSettings() },
        options: call(),
      }),
      ensure: () => ({ subscription: { ...place, ...subscriptionSettings() }, options: call() }),
      get: () => ({ ...place, options: { ...call(), topGroups: 5 } }),
      list: () => ({ topic, options: call() }),
      alter: () => ({ ...place, changes: subscriptionSettings(), options: actor() }),
      delete: () => ({ ...place, options: call() }),
      reset: () => ({ ...place, start: { time: 5 }, options: { ...actor(), dryRun: false } }),
      pause: () => ({ ...place, options: { ...actor(), group: 'g' } }),
      resume: () => ({ ...place, options: { ...actor(), group: 'g' } }),
      cancel: () => ({ ...group, options: { ...actor(), upTo: 1 } }),
      listActions: () => ({ ...place, options: { ...call(), group: 'g', limit: 5 } }),
      state: refused('INVALID_SUBSCRIPTION', () => ({ ...group, options: call() })),
      listStates: refused('INVALID_SUBSCRIPTION', () => ({
        ...place,
        options: { ...call(), prefix: 'g', onError: () => {} },
      })),
      setState: refused('INVALID_SUBSCRIPTION', () => ({
        ...group,
        value: content().value,
        options: actor(),
      })),
    },
  },
  'admin.groups': {
    make: ({ cluster }) => cluster.admin.groups,
    calls: {
      get: () => ({ ...group, options: call() }),
      listParked: () => ({ ...place, options: limit() }),
      listWaiting: () => ({ ...place, options: { ...limit(), kind: 'paused' } }),
      discardSends: refused('GROUP_NOT_PARKED', () => ({ ...group, options: actor() })),
      resolve: refused('GROUP_NOT_PARKED', () => ({
        ...group,
        resolution: replacement(),
        options: { ...actor(), headSequence: 1, parkedOnly: true },
      })),
      rewind: () => ({ ...group, sequence: 1, options: actor() }),
      delete: () => ({ topic, group: 'gone', options: actor() }),
    },
  },
  'admin.routes': {
    make: ({ cluster }) => cluster.admin.routes,
    calls: {
      get: () => ({ topic, group: 'g', options: call() }),
      list: () => ({ filter: { topic, partition: 0, prefix: 'g' } }),
      move: () => ({ topic, groups: ['g'], toPartition: 0, options: call() }),
      pin: () => ({ topic, group: 'g', partition: 0, options: call() }),
    },
  },
  'admin.timers': {
    make: ({ cluster }) => cluster.admin.timers,
    calls: {
      list: () => ({ topic, options: { ...call(), group: 'g', limit: 1 } }),
      read: () => ({ topic, group: 'g', options: call() }),
      cancel: () => ({ topic, group: 'g', name: 'n', options: call() }),
    },
  },
  'admin.repairs': {
    make: ({ cluster }) => cluster.admin.repairs,
    calls: {
      // It sends no replacement. The node checks that in `create`.
      preview: () => ({
        repair: { topic, subscription: 's', cause: 'all', resolution: { type: 'retry' } },
        options: call(),
      }),
      create: refused('GROUP_NOT_PARKED', () => ({
        repair: {
          ...{ topic, subscription: 's', cause: 'all', resolution: replacement() },
          ...{ trial: 1, groupsPerSecond: 5, groupsMax: 5 },
        },
        options: actor(),
      })),
      list: onlyOptions,
      alter: refused('UNKNOWN_REPAIR', () => ({
        repair: { topic, id: 1 },
        state: 'paused',
        options: actor(),
      })),
    },
  },
  'admin.nodes': {
    make: ({ cluster }) => cluster.admin.nodes,
    calls: {
      list: onlyOptions,
      add: refused('INVALID_REQUEST', () => ({ id: 9, peerAddress: 'no port', options: call() })),
      remove: refused('UNKNOWN_NODE', node),
      drain: refused('UNKNOWN_NODE', node),
      cancelDrain: refused('UNKNOWN_NODE', node),
    },
  },
  'admin.identities': {
    make: ({ cluster }) => cluster.admin.identities,
    calls: {
      create: identity,
      createForCertificate: identity,
      list: onlyOptions,
      delete: refused('UNKNOWN_IDENTITY', () => ({ name: 'app', options: call() })),
      caller: onlyOptions,
    },
  },
  'admin.audit': {
    make: ({ cluster }) => cluster.admin.audit,
    calls: {
      list: () => ({
        filter: { limit: 5, who: 'app', withoutActions: true, withoutRefusals: false },
        options: call(),
      }),
    },
  },
  'admin.operations': {
    make: ({ cluster }) => cluster.admin.operations,
    calls: {
      list: onlyOptions,
    },
  },
  'admin.cluster': {
    make: ({ cluster }) => cluster.admin.cluster,
    calls: {
      get: onlyOptions,
      overview: () => ({ only: { topic, subscription: 's' }, options: call() }),
      capabilities: onlyOptions,
      supports: () => ({ request: 'FETCH', options: call() }),
      finishUpgrade: onlyOptions,
      recover: () => ({ request: { lostNodes: [9], acceptDataLoss: false }, options: call() }),
    },
  },
};
