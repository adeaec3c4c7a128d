import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pageOf } from '../clusters.ts';
import type { Phase } from '../own/bystander.ts';
import type { Client, Deployment } from '../own/deployment.ts';
import { poll } from '../processes.ts';
import { TOPIC } from './data-sets.ts';

const LOOK_MILLISECONDS = 10;
/** Each node asks once a second whether an image is due, so the others begin within this time. */
const CALM_MILLISECONDS = 1_500;

/**
 * Makes the nodes write an image of a topic with one partition, and tells when they did. No call
 * asks for an image. So the log gets large messages, which stop when one of the `waiting` nodes
 * begins its file. The image need not be due on the others yet, so only the nodes that wrote one
 * are removed from `waiting`. It has the indexes of the nodes.
 */
export async function provokeImage(
  deployment: Deployment,
  client: Client,
  waiting: Set<number>,
): Promise<Phase> {
  const imageFiles = await imageFilesOf(deployment);
  const untilCalm = async (): Promise<number> => {
    let [seen, busyAt] = [imageFiles().join(), Date.now()];
    while (Date.now() - busyAt < CALM_MILLISECONDS) {
      await sleep(LOOK_MILLISECONDS);
      const files = imageFiles().join();
      if (files !== seen || files.includes('.new')) [seen, busyAt] = [files, Date.now()];
    }
    return busyAt;
  };
  await untilCalm();
  const before = imageFiles();
  const writers = (): number[] =>
    imageFiles().flatMap((files, node) => (waiting.has(node) && files !== before[node] ? node : []));
  await poll('Waiting for an image', LOOK_MILLISECONDS, async () => {
    if (writers().length > 0) return true;
    await client('addBallast', TOPIC);
    return false;
  });
  const phase: Phase = [Date.now(), await untilCalm()];
  for (const node of writers()) waiting.delete(node);
  return phase;
}

/** Gives a function that lists the topic's image files of each node, also the unfinished ones. */
async function imageFilesOf({ directory, plan: { ports } }: Deployment): Promise<() => string[]> {
  const pages = await Promise.all(ports.map((node) => pageOf(node, '/metrics')));
  const shard = new RegExp(`shard="(\\d+)",topic="${TOPIC}"`).exec(pages.join())?.[1];
  if (shard === undefined) throw new Error(`The metrics name no shard of the topic ${TOPIC}.`);
  return () =>
    ports.map((_, index) =>
      readdirSync(join(directory, `node-${index + 1}`, 'images'))
        .filter((name) => name.startsWith(`${shard}.`))
        .join(),
    );
}
