import { setTimeout as sleep } from 'node:timers/promises';
import { percentile } from '../../support/statistics.ts';
import { cycle, randomValues } from '../../support/values.ts';
import type { Answer, CallersLoad, Open, RateLoad } from './commands.ts';
import { jsonMessages, knownGroup } from './payloads.ts';
import type { Message, Topic } from './topic.ts';

const FILL_MESSAGES_PER_CALL = 1_000;

/** Puts the same loads on a topic of Seriatim and on a stream of NATS. */
export class LoadedTopic {
  readonly topic: Topic;
  readonly #knownGroups: number;
  readonly #nextLine: (() => Message) | undefined;
  #sent = 0;

  constructor(topic: Topic, { groups, json }: Open) {
    this.topic = topic;
    this.#knownGroups = groups;
    this.#nextLine = json === undefined ? undefined : cycle(jsonMessages(json));
  }

  /** Stores messages in each known group. */
  async fill(bytes: number, messagesPerGroup: number): Promise<void> {
    const value = randomValues(bytes);
    for (let left = this.#knownGroups * messagesPerGroup; left > 0; left -= FILL_MESSAGES_PER_CALL) {
      await this.topic.sendMany(this.#nextMany(Math.min(left, FILL_MESSAGES_PER_CALL), 'known', value));
    }
  }

  async callers({ callers, messagesPerCall, groups, bytes, seconds }: CallersLoad): Promise<Answer> {
    const value = randomValues(bytes);
    const before = this.#sent;
    const end = performance.now() + seconds * 1000;
    const caller = async (): Promise<void> => {
      while (performance.now() < end) {
        if (messagesPerCall === 1) await this.topic.send(this.#next(groups, value));
        else await this.topic.sendMany(this.#nextMany(messagesPerCall, groups, value));
      }
    };
    await Promise.all(Array.from({ length: callers }, caller));
    return { messages: this.#sent - before };
  }

  /** A latency starts at the call, because the lateness of a timer is not the system's. */
  async rate({ perSecond, bytes, seconds }: RateLoad): Promise<Answer> {
    const value = randomValues(bytes);
    const timedSend = async (): Promise<number> => {
      const called = performance.now();
      await this.topic.send(this.#next('known', value));
      return performance.now() - called;
    };
    const latencies: Promise<number>[] = [];
    const start = performance.now();
    while (latencies.length < perSecond * seconds) {
      const early = start + (latencies.length * 1000) / perSecond - performance.now();
      if (early > 0) await sleep(early);
      latencies.push(timedSend());
    }
    const p99 = percentile(await Promise.all(latencies), 99);
    return { messages: latencies.length, p99Milliseconds: p99 };
  }

  async consume(): Promise<Answer> {
    await this.topic.consume(this.#knownGroups);
    return { messages: this.#knownGroups };
  }

  #next(groups: CallersLoad['groups'], value: () => Uint8Array): Message {
    const number = this.#sent++;
    if (this.#nextLine !== undefined) return this.#nextLine();
    return {
      group: groups === 'new' ? `n${number}` : knownGroup(number, this.#knownGroups),
      value: value(),
    };
  }

  #nextMany(count: number, groups: CallersLoad['groups'], value: () => Uint8Array): Message[] {
    const messages: Message[] = [];
    while (messages.length < count) messages.push(this.#next(groups, value));
    return messages;
  }
}
