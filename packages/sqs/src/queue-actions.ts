import { ACCOUNT, type Action, type ActionContext, queueArn, queueName } from './action.ts';
import { type Fields, invalid } from './fields.ts';
import { authorize, sees } from './http/access-keys.ts';
import { attributeChanges, type QueueAttributes } from './queue-attributes.ts';
import { QUEUE_NAME, type TagChanges } from './queue-catalog.ts';
import { redriveOf } from './queue-policies.ts';
import { SqsError } from './sqs-error.ts';

const LISTED_QUEUES_MAX = 1_000;

/** The actions on whole queues. */
export const QUEUE_ACTIONS: Readonly<Record<string, Action>> = {
  async CreateQueue(context) {
    const { request, catalog, origin } = context;
    const name = request.text('QueueName');
    const attributes = allowedChanges(context);
    if (!QUEUE_NAME.test(name)) {
      throw invalid('QueueName', '1 to 75 of A-Z a-z 0-9 _ - and then ".fifo": there are only FIFO queues');
    }
    await catalog.create(name, attributes, tagsOf(request.object('tags')));
    return { QueueUrl: urlOf(origin, name) };
  },

  async GetQueueUrl({ request, catalog, origin }) {
    const { name } = await catalog.get(request.text('QueueName'));
    return { QueueUrl: urlOf(origin, name) };
  },

  async ListQueues({ request, grants, catalog, origin }) {
    const prefix = request.optionalText('QueueNamePrefix') ?? '';
    const names = (await catalog.list()).filter((name) => name.startsWith(prefix));
    const { urls, NextToken } = pageOf(request, origin, names, grants);
    return { QueueUrls: urls.length === 0 ? undefined : urls, NextToken };
  },

  async ListDeadLetterSourceQueues({ request, grants, catalog, origin }) {
    const names = await catalog.sources(await catalog.get(queueName(request)));
    const { urls, NextToken } = pageOf(request, origin, names, grants);
    return { queueUrls: urls, NextToken };
  },

  async ListQueueTags({ request, catalog }) {
    const { tags } = await catalog.get(queueName(request));
    return { Tags: tags.size === 0 ? undefined : Object.fromEntries(tags) };
  },

  async TagQueue({ request, catalog }) {
    await catalog.tag(await catalog.get(queueName(request)), tagsOf(request.object('Tags')));
    return {};
  },

  async UntagQueue({ request, catalog }) {
    const removals = request.texts('TagKeys').map((key) => [key, null] as const);
    await catalog.tag(await catalog.get(queueName(request)), removals);
    return {};
  },

  GetQueueAttributes: getQueueAttributes,

  async SetQueueAttributes(context) {
    const { request, catalog, queues } = context;
    const name = queueName(request);
    const changes = allowedChanges(context);
    await catalog.change(await catalog.get(name), changes);
    await queues.reloadIfOpen(name);
    return {};
  },

  async PurgeQueue({ request, catalog, queues }) {
    const name = queueName(request);
    await catalog.purge(await catalog.get(name));
    await (await queues.reloadIfOpen(name).catch(() => undefined))?.closeReceiver();
    return {};
  },

  async DeleteQueue({ request, catalog, queues }) {
    const name = queueName(request);
    await catalog.delete(await catalog.get(name));
    await queues.evict(name);
    return {};
  },
};

async function getQueueAttributes({ request, catalog, queues, region }: ActionContext): Promise<object> {
  const queue = await queues.reloadIfOpen(queueName(request));
  const definition = queue?.definition ?? (await catalog.get(queueName(request)));
  const asked = request.texts('AttributeNames');
  const wants = (name: string): boolean => asked.includes('All') || asked.includes(name);
  const wantsCounts = asked.some((name) => name === 'All' || name.startsWith('Approximate'));
  const all: Readonly<Record<string, string>> = {
    ...definition.attributes,
    QueueArn: queueArn(region, definition.name),
    CreatedTimestamp: String(definition.createdSeconds),
    LastModifiedTimestamp: String(definition.modifiedSeconds),
    ...(wantsCounts ? await queues.counts(definition) : {}),
  };
  const unknown = asked.find((name) => name !== 'All' && !Object.hasOwn(all, name));
  if (unknown !== undefined) throw new SqsError('InvalidAttributeName', `there is no attribute ${unknown}`);
  const found = Object.entries(all).filter(([name, value]) => wants(name) && value !== '');
  return { Attributes: found.length === 0 ? undefined : Object.fromEntries(found) };
}

/** Whoever names a dead-letter queue can send to it, and so needs that right. */
function allowedChanges({ request, grants, strict }: ActionContext): Partial<QueueAttributes> {
  const changes = attributeChanges(request.object('Attributes'), strict);
  const target = redriveOf(changes.RedrivePolicy)?.target;
  if (target) authorize(grants, 'SendMessage', target);
  return changes;
}

function tagsOf(tags: Fields): TagChanges {
  return tags.names.map((key) => {
    const value = tags.optionalText(key) ?? '';
    if (/^.{1,128}$/su.test(key) && /^.{0,256}$/su.test(value)) return [key, value];
    throw invalid('each tag', 'a key of 1 to 128 characters with a value of at most 256');
  });
}

type Page = { readonly urls: string[]; readonly NextToken: string | undefined };

function pageOf(request: Fields, origin: string, names: string[], grants: readonly string[]): Page {
  const after = request.optionalText('NextToken') ?? '';
  const count = request.integer('MaxResults', 1, LISTED_QUEUES_MAX) ?? LISTED_QUEUES_MAX;
  const rest = names.filter((name) => name > after && sees(grants, name));
  const urls = rest.slice(0, count).map((name) => urlOf(origin, name));
  return { urls, NextToken: rest.length > count ? rest[count - 1] : undefined };
}

const urlOf = (origin: string, name: string): string => `${origin}/${ACCOUNT}/${name}`;
