/** The deprecated administrative classes, which wrap `cluster.admin`. */
import { Admin, type CallOptions, NodeAdmin, SeriatimError } from '@seriatim/client';
import type { SmallCalls } from '@seriatim/protocol';
import { expect, it, vi } from 'vitest';
import { TestBroker } from '../../src/index.ts';
import { LEGACY_SUBJECTS, REPLACEMENTS } from './careless/legacy-calls.ts';
import { Scene } from './careless/scene.ts';

it('each method starts the same request as the call that replaces it', async () => {
  await using scene = await Scene.start();
  const retrying = vi.spyOn(scene.cluster, 'retrying');
  retrying.mockImplementation(async (what, options, attempt) => {
    const refuse = (...values: unknown[]): never => {
      // A new identity has a random token.
      const asked = JSON.stringify([options, values], (key, value) => (key === 'tokenHash' ? '' : value));
      throw new Error(`asked ${what} ${asked}`);
    };
    return attempt({ connection: new Proxy({}, { get: () => refuse }), timeout: 1 } as never);
  });
  for (const [name, { make, calls }] of Object.entries(LEGACY_SUBJECTS)) {
    const methods = REPLACEMENTS[name as keyof typeof REPLACEMENTS];
    for (const [method, [subject, replacement]] of Object.entries(methods)) {
      const call = calls[method];
      const values = Object.values((typeof call === 'function' ? call : call?.given)?.(scene) ?? {});
      const askedBy = (receiver: object, key: string): Promise<string> => {
        const result = Reflect.get(receiver, key).apply(receiver, values);
        return (result.next?.() ?? result).catch((error: Error) => error.message);
      };
      const asked = await askedBy(Reflect.get(scene.cluster.admin, subject), replacement);
      expect(asked).toMatch(/^asked /);
      expect(await askedBy(await make(scene), method), `${name}.${method}`).toBe(asked);
    }
  }
  retrying.mockRestore();
});

it('closes its own connection, and leaves a given cluster open', async () => {
  await using broker = await TestBroker.start();
  new Admin({ cluster: broker.cluster }).close();
  expect(broker.cluster.closed).toBe(false);
  const owner = new Admin(broker.clientOptions);
  expect(await owner.listTopics()).toEqual([]);
  owner.close();
  await expect(owner.listTopics()).rejects.toBeInstanceOf(SeriatimError);
});

it('checks its endpoints', () => {
  expect(() => new Admin({ endpoints: [] })).toThrow(/endpoints: none/);
  expect(() => new Admin({ endpoints: ['nonsense'] })).toThrow(/"nonsense" is not host:port/);
});

it('uses the methods that a subclass overrides', async () => {
  const asked: string[] = [];
  class Watched extends Admin {
    override capabilities(options?: CallOptions) {
      asked.push('capabilities');
      return super.capabilities(options);
    }

    protected override call<Name extends keyof SmallCalls>(
      name: Name,
      request: SmallCalls[Name][0],
      options: CallOptions,
    ) {
      asked.push(name);
      return super.call(name, request, options);
    }
  }
  await using broker = await TestBroker.start();
  expect(await new Watched({ cluster: broker.cluster }).supports('FETCH')).toBe(true);
  expect(asked).toEqual(['capabilities', 'GetCapabilities']);
});

it('asks each node twice for a call that needs an upgrade, as cluster.admin does', async () => {
  await using broker = await TestBroker.start();
  const { cluster } = broker;
  const retrying = vi
    .spyOn(cluster, 'retrying')
    .mockRejectedValue(new SeriatimError('UNSUPPORTED', 'unknown call'));
  const old = new NodeAdmin({ cluster });
  for (const call of [() => old.listNodes(), cluster.admin.nodes.list, cluster.admin.cluster.finishUpgrade]) {
    retrying.mockClear();
    await expect(call()).rejects.toThrow('upgrade them first');
    expect(retrying).toHaveBeenCalledTimes(2 * cluster.view.candidates.length);
  }
  retrying.mockRestore();
});
