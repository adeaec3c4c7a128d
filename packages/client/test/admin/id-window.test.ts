/** The id window of a topic, with a node whose release does not know that setting. */
import { DEFAULT_TOPIC_SETTINGS, RefusalError } from '@seriatim/protocol';
import { expect, it } from 'vitest';
import { topicCalls } from '../../src/admin/topic-calls.ts';
import { toSeriatimError } from '../../src/contracts/error.ts';

interface Request {
  readonly idWindowMs?: number;
  readonly settings?: readonly { readonly name: string }[];
}

function releasedNode() {
  const taken: Request[] = [];
  const refusal = (message: string) => toSeriatimError(new RefusalError('INVALID_REQUEST', message));
  async function call(_name: string, request: Request) {
    if (request.idWindowMs) throw refusal('unknown field 11 at byte 20');
    if (request.settings?.some(({ name }) => name === 'id_window_ms'))
      throw refusal('a topic has no setting "id_window_ms"');
    if (request.settings?.some(({ name }) => name === 'compress'))
      throw refusal('a topic has no setting "compress"');
    taken.push(request);
    return { topic: { name: 't' }, hint: '' };
  }
  return { taken, topics: topicCalls({ call } as never) };
}

it.each([0, DEFAULT_TOPIC_SETTINGS.idWindowMs])('is left out if it is %i', async (idWindowMs) => {
  const { taken, topics } = releasedNode();
  await topics.create({ name: 't', groupsMax: 5, idWindowMs });
  await topics.alter('t', { groupsMax: 6, idWindowMs });
  expect(taken).toMatchObject([
    { groupsMax: 5, idWindowMs: 0 },
    { settings: [{ name: 'groups_max', value: 6 }] },
  ]);
});

it('is refused if it is not the default', async () => {
  const { taken, topics } = releasedNode();
  await expect(topics.create({ name: 't', idWindow: '1h' })).rejects.toThrow('unknown field');
  await expect(topics.alter('t', { idWindow: '1h' })).rejects.toThrow('id_window_ms');
  expect(taken).toEqual([]);
});

it('is left out together with the default of compress', async () => {
  const { taken, topics } = releasedNode();
  await expect(topics.alter('t', { compress: 1 })).rejects.toThrow('compress');
  await topics.alter('t', { groupsMax: 6, idWindow: 0, compress: 0 });
  expect(taken).toMatchObject([{ settings: [{ name: 'groups_max', value: 6 }] }]);
});
