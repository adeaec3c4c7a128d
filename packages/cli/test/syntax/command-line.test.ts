import { expect, it, onTestFinished } from 'vitest';
import { run } from '../../src/program.ts';
import { serveSubscriptions } from '../commands/subscription-server.ts';
import { Sink } from '../sink.ts';

async function seriatim(line: string) {
  const { server, endpoint, asked } = await serveSubscriptions();
  onTestFinished(() => server.forceShutdown());
  const out = new Sink();
  const argv = line.split(' ').map((word) => (word === "''" ? '' : word));
  const env = { SERIATIM_ENDPOINTS: endpoint, SERIATIM_YES: '1' };
  return { code: await run(argv, { stdout: out, stderr: out, env }), text: out.text, asked };
}

it.each([
  ["read t --group '' --until-end", '--group'],
  ['read t --group= --until-end', '--group'],
  ["subscription pause t s --group ''", '--group'],
  ["subscription actions t s --group ''", '--group'],
  ["timer list t --group ''", '--group'],
  ["group states t s --prefix ''", '--prefix'],
  ["route list t --prefix ''", '--prefix'],
  ["group parked t s --cause ''", '--cause'],
  ["group resolve t s --cause '' --discard", '--cause'],
  ["audit --who ''", '--who'],
  ["backup restore somewhere --topic a --topic ''", '--topic'],
  ["produce t --group g --value v --id ''", '--id'],
  ["topics --tls-authority ''", '--tls-authority'],
  ["dev --data ''", '--data'],
  ["subscription list ''", 'the argument <topic>'],
  ["group causes '' ''", 'the argument <topic>'],
  ["route move t '' --to 1", 'the argument <group>'],
])('refuses the empty value in `%s`', async (line, name) => {
  const text = expect.stringContaining(`error: ${name} is empty`);
  expect(await seriatim(line)).toEqual({ code: 2, text, asked: [] });
});

it.each([
  ['produce t --group g --value caf\ufffd', '--value'],
  ['call t s --group g --value v --key caf\ufffd', '--key'],
])('refuses content in which Node has replaced a byte: `%s`', async (line, name) => {
  const text = expect.stringContaining(`error: ${name} is not UTF-8`);
  expect(await seriatim(line)).toEqual({ code: 2, text, asked: [] });
});

it.each(["group resolve t s '' --retry --why ''", "group discard-sends t s ''"])(
  'takes the empty group of `%s` for the messages without a group',
  async (line) => {
    expect(await seriatim(line)).toMatchObject({ code: 0, asked: [{ request: { group: '' } }] });
  },
);

it.each(['nonsense\u001b[2J', 'topics --timeout \u001b[2J'])(
  'escapes what it repeats of %j',
  async (line) => {
    const { code, text } = await seriatim(line);
    expect([code, text.includes('\u001b'), text.includes('\\u001b[2J')]).toEqual([2, false, true]);
  },
);
