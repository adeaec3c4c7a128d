/** A client takes new credentials while it runs, and shows them only to the broker. */
import { createAuthority, issue } from '../../../packages/cli/src/commands/authority.ts';
import { DONE, Handlers } from '../runner/handlers.ts';
import { forbiddenProxy, otherService } from '../runner/mock-services.ts';
import type { PlainScenario } from '../runner/scenario.ts';
import { Sender } from '../runner/sender.ts';
import { expectEqual, type Trial } from '../runner/trial.ts';

export const CREDENTIAL_SCENARIOS: readonly PlainScenario[] = [
  { name: 'credentials/handler-context', play: handlerContext },
  { name: 'credentials/proxy-variables', play: proxyVariables },
  { name: 'credentials/token-supplier', play: tokenSupplier },
  { name: 'credentials/token-rotation', play: tokenRotation },
  { name: 'credentials/new-tls-files', play: newTlsFiles },
];

async function handlerContext(trial: Trial): Promise<void> {
  const [handlers, driver, other] = await Promise.all([
    Handlers.create(trial),
    trial.driver(),
    otherService(trial),
  ]);
  handlers.rule = () => ({ ...DONE, callAddress: other.address });
  await handlers.send(['a']);
  handlers.work(driver);
  await trial.until('the handler to call the other service', () => other.calls.length > 0);
  await handlers.complete();
  const leaked = other.calls.flatMap(Object.keys).filter((name) => /^(authorization$|seriatim-)/.test(name));
  expectEqual("the client's headers that the other service got", leaked, []);
}

async function proxyVariables(trial: Trial): Promise<void> {
  const proxy = await forbiddenProxy(trial);
  const values = {
    grpc_proxy: proxy,
    https_proxy: proxy,
    http_proxy: proxy,
    no_proxy: '',
    no_grpc_proxy: '',
  };
  const capitals = Object.fromEntries(
    Object.entries(values).map(([name, value]) => [name.toUpperCase(), value]),
  );
  const [handlers, driver] = await Promise.all([
    Handlers.create(trial),
    trial.driver({}, { ...values, ...capitals }),
  ]);
  const sender = new Sender(trial, driver);
  await sender.succeed([sender.send('a', ['direct'])]);
  handlers.work(driver);
  await handlers.complete();
  await sender.check();
}

/** Creates a token with all rights on the trial's topic, and puts it into the supplier's file. */
async function supply(trial: Trial, label: string) {
  const { identities } = trial.cluster.admin;
  const name = `${trial.topic}-${label}`;
  const allow = ['produce', 'consume', 'admin'].map((right) => `${right}:${trial.topic}`);
  const tokenFile = trial.writeFile('token', await identities.create({ name, allow }));
  return { tokenFile, revoke: () => identities.delete(name) };
}

async function tokenSupplier(trial: Trial): Promise<void> {
  await trial.createTopic();
  const driver = await trial.client({ tokenFile: trial.writeFile('token', 'a-token-that-no-node-knows') });
  const describe = { op: 'describeTopic', topic: trial.topic } as const;
  await trial.refuse(driver, describe, 'UNAUTHENTICATED');
  await supply(trial, 'valid');
  await trial.succeed(driver, describe);
  const sender = new Sender(trial, driver);
  await sender.succeed([sender.send('a', ['allowed'])]);
  await sender.check();
}

async function tokenRotation(trial: Trial): Promise<void> {
  const [handlers, { tokenFile, revoke }] = await Promise.all([Handlers.create(trial), supply(trial, 'old')]);
  // With one address, both tokens travel on the same connection.
  const [, settings] = await trial.gateway();
  const driver = await trial.client({ ...settings, tokenFile });
  const sender = new Sender(trial, driver);
  await sender.succeed([sender.send('a', ['old'])]);
  handlers.work(driver);
  await handlers.untilState('a', 'drained');
  await supply(trial, 'new');
  // A node keeps a connection that has shown the new token, and ends only the old token's streams.
  await trial.succeed(driver, { op: 'describeTopic', topic: trial.topic });
  await revoke();
  // The nodes end these streams within a second.
  const end = performance.now() + 1_500;
  let sends = 0;
  await trial.until('the old token to end', async () => {
    await sender.succeed([sender.send('a', [`new-${++sends}`])]);
    return performance.now() > end;
  });
  await handlers.complete();
  await sender.check();
}

async function newTlsFiles(trial: Trial): Promise<void> {
  const [[gateway, settings], authority] = await Promise.all([
    trial.gateway(),
    createAuthority(),
    trial.createTopic(),
  ]);
  const sender = new Sender(trial, await trial.client(settings));
  await sender.succeed([sender.send('a', ['first authority'])]);
  trial.writeFile('ca', '');
  gateway.cut();
  await sender.succeed([sender.send('a', ['while the file is empty'])]);
  trial.writeFile('ca', authority.certificate);
  gateway.present(await issue(authority, { name: 'node', hosts: ['127.0.0.1'], days: 1 }));
  gateway.cut();
  await sender.succeed([sender.send('a', ['second authority'])]);
  await sender.check();
}
