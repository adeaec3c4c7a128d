/** The calls that create a topic, and the rule for each of its settings. */
import {
  type CreateTopicRequest,
  optionName,
  RefusalError,
  TOPIC_SETTINGS,
  type TopicSettings,
  topicSettings,
} from '@seriatim/protocol';
import type { TopicView } from '../../../contracts/cluster.ts';
import type { Handlers } from '../../context.ts';
import { topicInfo } from '../describe.ts';
import {
  always,
  compareSettings,
  type Difference,
  hintOf,
  isHigher,
  isLooser,
  namedFields,
  type Rules,
} from './comparison.ts';
import { type Declared, declare } from './declare.ts';

type Values = Required<TopicSettings> & Pick<CreateTopicRequest, 'partitions' | 'replicas'>;
type Name = keyof Values;

const SETTINGS = {
  partitions: { option: '--partitions <n>', default: undefined },
  replicas: { option: '--replicas <n>', default: undefined },
  ...TOPIC_SETTINGS,
};
const NAMES = Object.keys(SETTINGS) as Name[];

const RULES: Rules<Values> = {
  partitions: { isSafer: isHigher },
  // The meta command refuses another number, so only `ensure` reports it.
  replicas: {},
  retentionMs: { isSafer: isLooser, isRisk: always },
  retentionBytes: { isSafer: isLooser, isRisk: always },
  idWindowMs: { isSafer: isHigher, isRisk: always },
  // A group ends only after retention has removed its messages.
  groupTtlMs: { isSafer: isHigher },
  groupsMax: { isSafer: isHigher },
  cleanupIntervalMs: {},
  autoBalance: {},
  holdTimers: {},
  compress: {},
};

export const TOPIC_DECLARATION_HANDLERS: Handlers<'DeclareTopic' | 'CreateTopic'> = {
  async DeclareTopic(context, { topic: request, named, ensure }, deadline, caller) {
    const { admin } = context;
    if (request === null) throw new RefusalError('INVALID_REQUEST', 'topic is missing');
    const { name } = request;
    const wanted = wantedBy(request, named);
    const requireAdmin = (task: string): void =>
      caller.require('DeclareTopic', { rights: ['admin'], topic: name }, task);
    const declared: Declared<TopicView, Name> = {
      what: `topic ${name}`,
      existsCode: 'TOPIC_EXISTS',
      growing: 'partitions',
      createGrows: false,
      find: () => admin.findTopic(name, deadline),
      create() {
        requireAdmin('create the topic');
        return admin.createTopic(request, deadline);
      },
      compare: (found) => compare(wanted, found),
      raise(found, differences) {
        const names = differences.map((one) => one.name);
        requireAdmin(`raise ${names.map(optionName).join(', ')}`);
        return admin.raiseTopic(found, Object.fromEntries(names.map((one) => [one, wanted[one]])), deadline);
      },
    };
    const { found, report } = await declare(context, declared, ensure, deadline);
    return { topic: topicInfo(found), report };
  },

  /** Clients of 0.2.0 call this. They expect a hint for each difference that `alter` can remove. */
  async CreateTopic({ admin }, request, deadline) {
    const topic = await admin.createTopic(request, deadline);
    const differences = compare(wantedBy(request, []), topic);
    const alterable = differences.filter(({ name, isSafer }) => name !== 'partitions' || isSafer);
    return { topic: topicInfo(topic), hint: hintOf(`topic ${topic.name}`, alterable) };
  },
};

/** The named settings, with defaults in place of 0. Any number of partitions or replicas fits 0. */
function wantedBy(request: CreateTopicRequest, named: readonly string[]): Partial<Values> {
  const names = namedFields(NAMES, request, named);
  return Object.fromEntries(names.map((name) => [name, request[name] || SETTINGS[name].default]));
}

function compare(wanted: Partial<Values>, topic: TopicView): Difference<Name>[] {
  const settings = topicSettings((name) => topic[name] || undefined) as Required<TopicSettings>;
  const found = { ...settings, partitions: topic.partitions.length, replicas: topic.replicas };
  return compareSettings<Name, Values>(SETTINGS, RULES, wanted, found);
}
