import type { Overview, TopicInfo } from '@seriatim/protocol';
import { size, span } from '@seriatim/protocol/words';
import { number } from './parts.tsx';
import { SettingsCard } from './settings-card.tsx';

type Setting = Exclude<keyof TopicInfo, 'name' | 'id'>;

/** The label and the text of each setting. A setting without a line here does not compile. */
const SETTINGS: Readonly<Record<Setting, readonly [string, (value: number) => string]>> = {
  partitions: ['Partitions', number],
  replicas: ['Replicas', number],
  retentionMs: ['Keeps messages', (time) => (time === 0 ? 'for ever' : span(time))],
  retentionBytes: ['Size per partition', (bytes) => (bytes === 0 ? 'no limit' : size(bytes))],
  idWindowMs: ['Remembers ids for', (time) => (time === 0 ? 'not available' : span(time))],
  groupsMax: ['Max groups awake', number],
  groupTtlMs: ['Idle groups sleep after', span],
  cleanupIntervalMs: ['Cleanup interval', span],
  autoBalance: ['Automatic balancing', (isOn) => (isOn ? 'on' : 'off')],
  holdTimers: ['Holds timers', (isOn) => (isOn ? 'yes' : 'no')],
  compress: ['Compression', (isOn) => (isOn ? 'on' : 'off')],
};

export function TopicSettings({ overview, info }: { overview: Overview; info: TopicInfo }) {
  const facts = Object.entries(SETTINGS).map(([name, [label, text]]) => [
    label,
    text(info[name as Setting] ?? 0),
  ]);
  return <SettingsCard overview={overview} of="topic" facts={Object.fromEntries(facts)} />;
}
