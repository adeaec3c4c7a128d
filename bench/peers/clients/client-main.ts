/**
 * The client process of Seriatim or NATS: `client-main ENDPOINTS [CLONE]`. Without a clone, the
 * endpoints are those of NATS. Any failure ends the process.
 */
import { createInterface } from 'node:readline';
import type { Answer, Command } from './commands.ts';
import { LoadedTopic } from './loaded-topic.ts';
import { natsTopics } from './nats-topics.ts';
import { seriatimTopics } from './seriatim-topics.ts';

const [addresses = '', clone] = process.argv.slice(2);
const endpoints = addresses.split(',');
const createTopic = await (clone === undefined ? natsTopics(endpoints) : seriatimTopics(endpoints, clone));
const topics = new Map<string, LoadedTopic>();

for await (const line of createInterface(process.stdin)) {
  console.log(JSON.stringify(await execute(JSON.parse(line))));
}
process.exit();

async function execute(command: Command): Promise<Answer> {
  const loaded = topics.get(command.topic);
  if (command.type === 'open') {
    if (loaded !== undefined) return {};
    const created = new LoadedTopic(
      await createTopic(command.topic, command.partitions, command.json !== undefined),
      command,
    );
    topics.set(command.topic, created);
    await created.fill(command.bytes, command.messagesPerGroup ?? 1);
    return { leader: created.topic.leader };
  }
  if (loaded === undefined) throw new Error(`the topic ${command.topic} is not open`);
  switch (command.type) {
    case 'callers':
      return loaded.callers(command);
    case 'rate':
      return loaded.rate(command);
    case 'consume':
      return loaded.consume();
    case 'leaders':
      return { leaders: await loaded.topic.leaders() };
    case 'subscribe':
      return loaded.topic.subscribe();
    case 'delete':
      topics.delete(command.topic);
      await loaded.topic.delete();
      return {};
  }
}
