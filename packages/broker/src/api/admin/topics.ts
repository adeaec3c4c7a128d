import { alterHint, idWindowOf, TOPIC_SETTINGS, topicSettingNamed } from '@seriatim/protocol';
import type { Handlers } from '../context.ts';
import { topicInfo } from './describe.ts';

/** The RPCs that change and list topics. */
export const TOPIC_HANDLERS: Handlers<'CreateTopic' | 'AlterTopic' | 'ListTopics'> = {
  /** If the topic exists with other settings, the hint says how to change them. */
  async CreateTopic({ admin, state }, request, deadline) {
    const topic = topicInfo(await admin.createTopic(request, deadline), state.featureLevel);
    // The topic may have got more partitions since it was created.
    const partitions = Math.max(request.partitions, topic.partitions);
    const wanted = { holdTimers: 0, idWindowMs: 0, ...request, partitions };
    const settings = { partitions: { option: '--partitions <n>', help: '' }, ...TOPIC_SETTINGS };
    const found = { ...topic, idWindowMs: idWindowOf(topic) };
    return { topic, hint: alterHint(`topic ${topic.name}`, settings, wanted, found) };
  },

  /** Changes only the settings that the request names. */
  async AlterTopic({ admin, state }, { name, settings, partitions }, deadline) {
    const changes = Object.fromEntries(settings.map((one) => [topicSettingNamed(one.name), one.value]));
    const topic = await admin.alterTopic(name, { ...changes, partitions }, deadline);
    return { topic: topicInfo(topic, state.featureLevel) };
  },

  async ListTopics({ state }, _request, _deadline, caller) {
    const visible = state.topics().filter(({ name }) => caller.sees(name));
    return { topics: visible.map((topic) => topicInfo(topic, state.featureLevel)) };
  },
};
