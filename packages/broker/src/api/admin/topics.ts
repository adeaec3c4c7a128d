import { alterHint, TOPIC_SETTINGS, topicSettingNamed } from '@seriatim/protocol';
import type { Handlers } from '../context.ts';
import { topicInfo } from './describe.ts';

/** The RPCs that change and list topics. */
export const TOPIC_HANDLERS: Handlers<'CreateTopic' | 'AlterTopic' | 'ListTopics'> = {
  /** If the topic exists with other settings, the hint says how to change them. */
  async CreateTopic({ admin }, request, deadline) {
    const topic = topicInfo(await admin.createTopic(request, deadline));
    // The topic may have got more partitions since it was created.
    const partitions = Math.max(request.partitions, topic.partitions);
    const wanted = { holdTimers: 0, idWindowMs: 0, ...request, partitions };
    const settings = { partitions: { option: '--partitions <n>', help: '' }, ...TOPIC_SETTINGS };
    return { topic, hint: alterHint(`topic ${topic.name}`, settings, wanted, topic) };
  },

  /** Changes only the settings that the request names. */
  async AlterTopic({ admin }, { name, settings, partitions }, deadline) {
    const changes = Object.fromEntries(settings.map((one) => [topicSettingNamed(one.name), one.value]));
    return { topic: topicInfo(await admin.alterTopic(name, { ...changes, partitions }, deadline)) };
  },

  async ListTopics({ state }, _request, _deadline, caller) {
    const visible = state.topics().filter(({ name }) => caller.sees(name));
    return { topics: visible.map(topicInfo) };
  },
};
