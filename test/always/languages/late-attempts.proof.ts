/** A proxy passes a request on after its client has repeated it, and has used the name again. */
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { FENCED_MESSAGE } from '../../../packages/broker/src/meta/fence-table.ts';
import type { Answer, Question } from '../../conformance/driver-protocol.ts';
import { buildDriver as go } from '../../conformance/drivers/go.ts';
import { buildDriver as java } from '../../conformance/drivers/java.ts';
import { buildDriver as typescript } from '../../conformance/drivers/typescript.ts';
import { Driver } from '../../conformance/runner/driver.ts';
import { freePorts } from '../../support/free-ports.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { developmentPython, PYTHON_CLIENT } from '../../support/python-package.ts';
import { INSTALL_MILLISECONDS_MAX } from '../../support/user-project.ts';
import { HoldingProxy } from './holding-proxy.ts';

const python = async (): Promise<string[]> => [developmentPython(), '-B', join(PYTHON_CLIENT, 'driver.py')];

let nodes: ProcessCluster;
let proxy: HoldingProxy;
let port: number;
beforeAll(async () => {
  [port] = await freePorts(1);
  nodes = await ProcessCluster.start({ nodes: 1, advertised: [port] });
  proxy = new HoldingProxy(nodes.ports[0].client);
  await proxy.listen(port);
});
afterAll(() => {
  proxy?.close();
  return nodes?.destroy();
});

it.each(Object.entries({ typescript, go, python, java }))(
  'a late deletion and a late send of the %s client leave the next topic of that name alone',
  { timeout: INSTALL_MILLISECONDS_MAX },
  async (topic, build) => {
    const driver = new Driver(await build(), { PYTHONPATH: join(PYTHON_CLIENT, 'src') });
    onTestFinished(() => driver.kill());
    const ask = async (question: Question): Promise<Answer> => {
      const call = driver.ask(question);
      await expect.poll(() => call.answer ?? driver.failure).toBeDefined();
      expect(driver.failure, driver.log).toBeUndefined();
      return call.answer;
    };
    const succeed = async (question: Question): Promise<void> =>
      expect(await ask(question)).toMatchObject({ ok: true });
    const create = (): Promise<unknown> => nodes.admin.topics.create({ name: topic, partitions: 1 });
    const expectNoEffect = async (): Promise<void> => {
      await create();
      const answer = await proxy.deliver();
      expect(await nodes.storedMessages(topic)).toBe(0);
      expect(answer).toContain(FENCED_MESSAGE);
    };
    await succeed({ op: 'connect', endpoints: [`127.0.0.1:${port}`] });
    await create();

    proxy.hold(topic);
    const deletion = { op: 'deleteTopic', topic } as const;
    // Some clients leave the repeat to the program.
    if (!(await ask(deletion)).ok) await succeed(deletion);
    await expectNoEffect();

    await succeed({ op: 'send', topic, group: 'first', values: [btoa('x')] });
    proxy.hold('held-group');
    await succeed({ op: 'send', topic, group: 'held-group', values: [btoa('x')] });
    await succeed(deletion);
    await expectNoEffect();
  },
);
