import { inspect, isDeepStrictEqual } from 'node:util';
import type { Cluster } from 'seriatim';
import { z } from 'zod';
import type { NamedValue } from '../driver-protocol.ts';
import { listOf } from '../list-of.ts';
import type { Findings } from '../serve-driver.ts';
import { LITERALS } from './literals.ts';

export async function writeValue(cluster: Cluster, { topic, group, name }: NamedValue): Promise<Findings> {
  const [schema] = LITERALS[name];
  await using producer = cluster.topic(topic, { schema: z.object({ cargo: schema }) }).producer();
  await producer.send({ group, value: { cargo: LITERALS[name].at(-1) } });
  return {};
}

export async function readValue(cluster: Cluster, { topic, group, name }: NamedValue): Promise<Findings> {
  const [schema, cargo] = LITERALS[name];
  const typed = cluster.topic(topic, { schema: z.object({ cargo: schema }) });
  const values = (await listOf(typed.read({ group, untilEnd: true }))).map(({ value }) => value);
  return { equal: isDeepStrictEqual(values, [{ cargo }]), shown: inspect(values, { depth: null }) };
}
