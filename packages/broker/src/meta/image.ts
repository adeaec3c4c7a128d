/**
 * The image of the meta state is a sequence of chunks:
 * 1. a head;
 * 2. a JSON document with everything but routes, cut into chunks;
 * 3. the chunks of each topic's route table, in the order of the document's topics.
 */

import { TOPIC_SETTINGS, topicSettings } from '@seriatim/protocol';
import type { Index } from '@seriatim/raft';
import { checkVersion, MetaFormatError, parseJson, toJson } from '../runtime/json.ts';
import { AccessTable } from './access-table.ts';
import { fromFirstDocument, isFirstImage } from './earlier/first-release.ts';
import { earlierImageVersion } from './earlier/replay.ts';
import { FenceTable } from './fence-table.ts';
import { MetaTables } from './meta-tables.ts';
import { RouteTable } from './route-table.ts';

const VERSION = 5;
/** Version, document's bytes, document's chunks. */
const HEAD_BYTES = 9;
const CHUNK_BYTES_MAX = 64 * 1024;

/**
 * The whole state as it is now, in chunks of at most 64 KiB. The chunks with routes may be read
 * while the state changes. Equal states give equal images.
 */
export function writeImage(tables: MetaTables, applied: Index): Iterable<Uint8Array> {
  const document = toJson(documentOf(tables, applied));
  const chunks: Uint8Array[] = [];
  for (let at = 0; at < document.length; at += CHUNK_BYTES_MAX) {
    chunks.push(document.slice(at, at + CHUNK_BYTES_MAX));
  }
  const head = new Uint8Array(HEAD_BYTES);
  const view = new DataView(head.buffer);
  view.setUint8(0, earlierImageVersion(tables) ?? VERSION);
  view.setUint32(1, document.length, true);
  view.setUint32(5, chunks.length, true);
  chunks.unshift(head);
  return inOrder([
    chunks,
    ...[...tables.topics.keys()].map((topic) => tables.routes.get(topic)?.image() ?? []),
  ]);
}

function* inOrder(parts: readonly Iterable<Uint8Array>[]): Generator<Uint8Array> {
  for (const part of parts) yield* part;
}

/**
 * Reads an image in steps. Throws {@link MetaFormatError} if the chunks are not an image, or if its
 * version is unknown.
 */
export function* readImage(
  chunks: Iterable<Uint8Array>,
): Generator<void, { readonly tables: MetaTables; readonly applied: Index }> {
  const iterator = chunks[Symbol.iterator]();
  const head = take(iterator);
  checkVersion('meta image', head[0], VERSION);
  if (head.length !== HEAD_BYTES) throw new MetaFormatError(`meta image: its head has ${head.length} bytes`);
  const view = new DataView(head.buffer, head.byteOffset, head.byteLength);
  const document = new Uint8Array(view.getUint32(1, true));
  let at = 0;
  for (let count = view.getUint32(5, true); count > 0; count--) {
    const chunk = take(iterator);
    if (at + chunk.length > document.length)
      throw new MetaFormatError('meta image: its document is too long');
    document.set(chunk, at);
    at += chunk.length;
  }
  if (at !== document.length) throw new MetaFormatError('meta image: its document is too short');
  const content = parseJson<Document>(document, 'meta image');
  const tables = readDocument(isFirstImage(head[0]) ? fromFirstDocument(content) : content);
  for (const topic of tables.topics.values()) {
    const routes = new RouteTable(topic.partitions.length, topic.groupsMax, topic.traffic);
    yield* routes.load(iterator);
    routes.sleepProgress = content.sleepMarks?.[topic.id];
    tables.routes.set(topic.id, routes);
  }
  if (iterator.next().done !== true) throw new MetaFormatError('meta image: chunks behind its end');
  return { tables, applied: content.applied };
}

function take(iterator: Iterator<Uint8Array>): Uint8Array {
  const { value, done } = iterator.next();
  if (done === true) throw new MetaFormatError('meta image: a chunk is missing');
  return value;
}

type Document = ReturnType<typeof documentOf>;

/** What is empty or has its default is left out, as in the images of earlier releases. */
function documentOf(tables: MetaTables, applied: Index) {
  const { clusterId, featureLevel, metaReplicas, next, nodes, topics, operations, writers } = tables;
  const progress = [...tables.routes].flatMap(([id, { sleepProgress }]) =>
    sleepProgress ? [[id, sleepProgress] as const] : [],
  );
  return {
    applied,
    clusterId,
    featureLevel,
    metaReplicas,
    membership: tables.membership,
    generationOffset: tables.generationOffset,
    isRestored: tables.isRestored,
    restoredLevel: tables.restoredLevel,
    next,
    access: tables.access.document(),
    fences: tables.fences.document(),
    repairs: [...tables.repairs.values()],
    missedDeletions: tables.missedDeletions.size === 0 ? undefined : [...tables.missedDeletions],
    backups: tables.backups.length === 0 ? undefined : tables.backups,
    relays: tables.relays.length === 0 ? undefined : tables.relays,
    nodes: [...nodes.values()],
    topics: [...topics.values()].map(({ holdTimers, idWindowMs, compress, ...rest }) => ({
      ...rest,
      holdTimers: holdTimers || undefined,
      idWindowMs: idWindowMs === TOPIC_SETTINGS.idWindowMs.default ? undefined : idWindowMs,
      compress: compress || undefined,
    })),
    sendingTopics:
      tables.sendingTopics.size === 0
        ? undefined
        : [...tables.sendingTopics.values()].map((topic) => ({
            ...topic,
            compress: topic.compress || undefined,
          })),
    termStarts: tables.termStarts.length === 0 ? undefined : tables.termStarts,
    confirmedEpoch: tables.confirmedEpoch || undefined,
    appliedTerm: tables.appliedTerm,
    // Images store the sleep progress under this name.
    sleepMarks: progress.length === 0 ? undefined : Object.fromEntries(progress),
    operations: [...operations.values()],
    writers: [...writers].map(([name, writer]) => ({ name, ...writer })),
    subscriptions: [...tables.subscriptions.all()].map((record) => ({
      ...record,
      actions: tables.subscriptions.actions(record.id),
    })),
  };
}

function readDocument(document: Document): MetaTables {
  const tables = new MetaTables();
  tables.clusterId = document.clusterId;
  tables.featureLevel = document.featureLevel;
  tables.metaReplicas = document.metaReplicas;
  tables.generationOffset = document.generationOffset;
  tables.isRestored = document.isRestored;
  tables.restoredLevel = document.restoredLevel;
  tables.termStarts = document.termStarts ?? [];
  tables.confirmedEpoch = document.confirmedEpoch ?? 0;
  tables.appliedTerm = document.appliedTerm;
  // Older images have no membership, no repairs and no access table.
  tables.membership = document.membership ?? null;
  for (const repair of document.repairs ?? []) tables.repairs.set(repair.id, repair);
  for (const [id, missed] of document.missedDeletions ?? []) tables.missedDeletions.set(id, missed);
  tables.backups = document.backups ?? [];
  tables.relays = document.relays ?? [];
  tables.access = new AccessTable(document.access);
  tables.fences = new FenceTable(document.fences);
  Object.assign(tables.next, document.next);
  for (const node of document.nodes) tables.nodes.set(node.id, node);
  for (const topic of document.topics) {
    // The image may be from before a setting was added.
    const settings = topicSettings((name) => topic[name]);
    tables.putTopic({ ...topic, holdTimers: 0, idWindowMs: 0, compress: 0, ...settings });
  }
  for (const topic of document.sendingTopics ?? [])
    tables.putTopic({ ...topic, compress: topic.compress ?? 0 });
  for (const operation of document.operations) tables.operations.set(operation.id, operation);
  for (const { name, ...writer } of document.writers) tables.putWriter(name, writer);
  for (const { actions, ...record } of document.subscriptions) tables.subscriptions.restore(record, actions);
  return tables;
}
