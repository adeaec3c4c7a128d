/**
 * The settings of a topic. `default` is the value that 0 stands for. `option` and `help` belong to
 * `seriatim topic create`; an option with `<time>` takes values such as `30m`. To add a setting,
 * add its field to the proto file, a line here, and the code that uses it.
 */
export const TOPIC_SETTINGS = {
  retentionMs: {
    default: 0,
    option: '--retention <time>',
    help: 'how long to keep messages, such as 7d; 0 means forever, as in a new topic',
  },
  retentionBytes: {
    default: 0,
    option: '--retention-bytes <size>',
    help: 'bytes to keep in each partition, such as 500MB or 2GiB; 0 means no limit, as in a new topic',
  },
  groupsMax: {
    default: 2_000_000,
    option: '--groups-max <n>',
    help: 'maximum number of message groups that are awake; 0 means 2,000,000, as in a new topic',
  },
  groupTtlMs: {
    default: 86_400_000,
    option: '--group-ttl <time>',
    help: 'time without a new message after which a group can sleep or end; 0 means 24h, as in a new topic',
  },
  cleanupIntervalMs: {
    default: 1_800_000,
    option: '--cleanup-interval <time>',
    help: 'time between two searches for groups that can sleep or end; 0 means 30m, as in a new topic',
  },
  autoBalance: {
    default: 0,
    option: '--auto-balance <n>',
    help: '1: the cluster moves groups, so that all partitions have the same load (default: 0)',
  },
  holdTimers: {
    default: 0,
    option: '--hold-timers <n>',
    max: 1,
    help: '1: no timer fires until you set 0 again (default: 0)',
  },
  idWindowMs: {
    default: 600_000,
    option: '--id-window <time>',
    help: 'how long to remember the id of a send and the reply to a call; 0 means 10m, as in a new topic',
  },
  compress: {
    default: 0,
    option: '--compress <n>',
    max: 1,
    help: '1: compress new messages on disk (default: 0)',
  },
} as const;

type LaterSetting = 'holdTimers' | 'idWindowMs' | 'compress';
type FirstSettings = { readonly [Name in Exclude<keyof typeof TOPIC_SETTINGS, LaterSetting>]: number };

/** A topic that an earlier release has stored lacks the settings that came later. */
export interface TopicSettings extends FirstSettings {
  readonly holdTimers?: number;
  readonly idWindowMs?: number;
  readonly compress?: number;
}

/** Makes an object with all settings; `settingOf` gives each value, or none for the default. */
export function topicSettings(settingOf: (name: keyof TopicSettings) => number | undefined): TopicSettings {
  const names = Object.keys(TOPIC_SETTINGS) as (keyof TopicSettings)[];
  const entries = names.map((name) => [name, settingOf(name) ?? TOPIC_SETTINGS[name].default]);
  return Object.fromEntries(entries);
}

/** The settings of a topic that was created without any. */
export const DEFAULT_TOPIC_SETTINGS: TopicSettings = topicSettings((name) => TOPIC_SETTINGS[name].default);

/** Milliseconds for which a topic remembers ids and replies. */
export const idWindowOf = ({ idWindowMs }: Pick<TopicSettings, 'idWindowMs'>): number =>
  idWindowMs || TOPIC_SETTINGS.idWindowMs.default;
