/**
 * `npm run soak -- compose`: tries both compose files, with the commands that README.md shows. For
 * each, `up` builds the image and starts three nodes. The test kills one under load, starts it
 * again, and reads everything back through the published ports. Then it checks that a node whose
 * process ends comes back by itself. It also runs the example service, a backup with a restore, and
 * `npm run image`.
 *
 * It replaces the image `seriatim:dev`. Where no Docker engine runs, it starts one of its own (root
 * on Debian), and leaves nothing behind.
 */
import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { baseImages, dockerEngine, needPrograms } from './lib/docker-engine.mjs';
import { clientEndpoints, documentedPorts, takenPorts } from './lib/local-cluster.mjs';
import { pause, until } from './lib/node-process.mjs';
import { prepare, root } from './lib/prepare.mjs';

const execute = promisify(execFile);
const project = 'seriatim-compose-test';
const image = 'seriatim:dev';
const topic = 'compose-orders';
const backups = `/backups/${project}`;
const secureFile = 'cluster/docker-compose.secure.yml';

/** @typedef {import('@seriatim/client').Cluster} Cluster */
/**
 * @typedef {(...args: string[]) => Promise<string>} Compose runs a compose command and gives what it printed
 */

/**
 * docker-compose (1.29) or docker compose (2), whichever is there.
 * @param {NodeJS.ProcessEnv} env
 * @param {string} file
 * @returns {Compose}
 */
function composeCommand(env, file) {
  const plugin = spawnSync('docker', ['compose', 'version'], { env, stdio: 'ignore' }).status === 0;
  if (!plugin) needPrograms({ 'docker-compose': 'docker-compose' });
  const [program, ...first] = plugin ? ['docker', 'compose'] : ['docker-compose'];
  const options = { cwd: root, env: { ...env, COMPOSE_PROFILES: 'sqs', BACKUP_LOCATION: backups } };
  return async (...args) => {
    const { stdout } = await execute(program ?? '', [...first, '-f', file, '-p', project, ...args], options);
    return stdout;
  };
}

/**
 * @param {Compose} compose
 * @param {string} service
 */
const containerOf = async (compose, service) => (await compose('ps', '-q', service)).trim();

/**
 * @param {Compose} compose
 * @param {NodeJS.ProcessEnv} env
 * @param {string} service
 */
async function health(compose, env, service) {
  const container = await containerOf(compose, service);
  const { stdout } = await execute('docker', ['inspect', '--format', '{{.State.Health.Status}}', container], {
    env,
  });
  return stdout.trim();
}

/**
 * @param {Compose} compose
 * @param {NodeJS.ProcessEnv} env
 */
async function allHealthy(compose, env) {
  await until('the health of all three containers', 90_000, async () => {
    const states = await Promise.all([1, 2, 3].map((node) => health(compose, env, `seriatim-${node}`)));
    if (states.every((state) => state === 'healthy')) return true;
    throw new Error(states.join(', '));
  });
}

/**
 * Removes the image, so that the next command has to build it. Its layers stay in the cache.
 * @param {NodeJS.ProcessEnv} env
 */
async function removeImage(env) {
  const { stdout } = await execute('docker', ['images', '--quiet', image], { env });
  if (stdout !== '') await execute('docker', ['rmi', '--force', '--no-prune', image], { env });
}

/** @param {NodeJS.ProcessEnv} env */
async function checkImageScript(env) {
  await removeImage(env);
  await execute(process.execPath, [join(root, 'scripts/image.mjs')], { env });
  const version = ['run', '--rm', '--pull=never', image, 'seriatim', '--version'];
  assert.match((await execute('docker', version, { env })).stdout, /^\d+\.\d+\.\d+/);
  console.log('`npm run image` builds the image too.');
}

/**
 * @param {Compose} compose
 * @param {NodeJS.ProcessEnv} env
 */
async function checkLogRotation(compose, env) {
  const containers = (await compose('ps', '-q')).trim().split('\n');
  const { stdout } = await execute('docker', ['inspect', ...containers], { env });
  for (const { Name, HostConfig } of JSON.parse(stdout))
    assert.ok(HostConfig.LogConfig.Config['max-size'], `${Name} must rotate its log`);
}

/**
 * Starts one node without the others. It answers, but is not ready, so its health check must fail.
 * @param {Compose} compose
 * @param {NodeJS.ProcessEnv} env
 */
async function checkUnready(compose, env) {
  const container = await containerOf(compose, 'seriatim-1');
  await compose('kill');
  await execute('docker', ['start', container], { env });
  const { stdout } = await execute('docker', ['inspect', container], { env });
  const [, ...check] = /** @type {string[]} */ (JSON.parse(stdout)[0].Config.Healthcheck.Test);
  const ask = (/** @type {string} */ path) =>
    execute('docker', ['exec', container, ...check.map((word) => word.replace('/readyz', path))], { env });
  await until('the start of seriatim-1', 30_000, () => ask('/livez').then(() => true));
  await assert.rejects(ask('/readyz'), { code: 1, stderr: '' });
  console.log('The health check fails on a node that is not ready.');
}

/**
 * Produces while the node that leads partition 0 is killed, starts it again, reads everything back.
 * @param {Cluster} cluster
 * @param {Compose} compose
 * @param {NodeJS.ProcessEnv} env
 * @returns {Promise<string[]>} what is wrong
 */
async function killUnderLoad(cluster, compose, env) {
  const { orderEvents, problems, produceEvents, readBack } = await import('./lib/order-events.mjs');
  const { everyShardLed } = await import('./lib/cluster-status.mjs');
  const { admin } = cluster;
  await admin.topics.create({ name: topic, partitions: 8, replicas: 3 });
  const calm = orderEvents('calm', { users: 100, orders: 4 });
  const first = await produceEvents(cluster, topic, calm);
  const { partitions } = await admin.topics.get(topic);
  const victim = `seriatim-${partitions[0]?.leader}`;
  const container = await containerOf(compose, victim);
  const storm = orderEvents('storm', { users: 200, orders: 100 });
  const producing = produceEvents(cluster, topic, storm);
  console.log(`Killing ${victim}, the leader of partition 0 ...`);
  // Not with compose, which takes longer to begin than all messages to be produced.
  await execute('docker', ['kill', container], { env });
  let before = true;
  void producing.then(() => {
    before = false;
  });
  await pause(0);
  const underLoad = before;
  const second = await producing;
  console.log(`Produced ${storm.length} messages through it in ${second.seconds.toFixed(1)} s.`);
  // Docker takes `kill` as a stop by the user, so the restart policy does not apply.
  await compose('start', victim);
  await everyShardLed(cluster, 3);
  const wrong = [
    ...(underLoad ? [] : ['all was produced before the node was killed']),
    ...problems(await readBack(cluster, topic, 'calm', calm), first.failures),
    ...problems(await readBack(cluster, topic, 'storm', storm), second.failures),
  ];
  await until('the return of the killed node', 30_000, async () => {
    const { partitions: now } = await admin.topics.get(topic);
    return now.every((partition) => partition.replicaStates.every((replica) => replica.behind === 0));
  });
  return wrong;
}

/**
 * Ends the process of a node from inside its container, and waits for the restart by Docker.
 * @param {Compose} compose
 * @param {NodeJS.ProcessEnv} env
 */
async function restartsByItself(compose, env) {
  const container = await containerOf(compose, 'seriatim-1');
  const restarts = async () =>
    Number(
      (await execute('docker', ['inspect', '--format', '{{.RestartCount}}', container], { env })).stdout,
    );
  const before = await restarts();
  // Process 1 of a container ignores SIGKILL from inside. The shell can end with the container.
  await execute('docker', ['exec', '--detach', container, 'sh', '-c', 'kill -TERM 1'], { env });
  await until('the restart of seriatim-1', 30_000, async () => (await restarts()) > before);
  await allHealthy(compose, env);
  console.log('A node whose process ended came back by itself.');
}

/**
 * @param {Compose} compose
 * @param {NodeJS.ProcessEnv} env
 */
async function checkSqs(compose, env) {
  await until(
    'the health of the SQS endpoint',
    60_000,
    async () => (await health(compose, env, 'sqs')) === 'healthy',
  );
  const { local } = JSON.parse(await compose('exec', '-T', 'sqs', 'cat', 'keys.json'));
  const url = 'http://127.0.0.1:9324/metrics';
  assert.equal((await fetch(url)).status, 403);
  assert.equal((await fetch(url, { headers: { authorization: `Bearer ${local}` } })).status, 200);
  console.log('The SQS endpoint is ready, and needs its key.');
}

/**
 * Makes a backup, deletes all volumes, and restores them.
 * @param {Compose} compose
 * @param {NodeJS.ProcessEnv} env
 * @param {boolean} isSecure
 */
async function checkRestore(compose, env, isSecure) {
  const run = (/** @type {string[]} */ ...args) => compose('run', '--rm', '-T', ...args);
  try {
    if (isSecure) await run('backup-token');
    await compose('up', '-d', 'backup');
    await until('the first backup', 60_000, () =>
      run('backup', 'seriatim', 'backup', 'verify', backups).then(() => true),
    ).finally(() => compose('rm', '-sf', 'backup'));
    const restore = () => run('restore', '--at', new Date().toISOString());
    await assert.rejects(restore(), { stderr: /A node has data/ });
    await compose('down', '--volumes');
    await restore();
    await compose('up', '-d');
    await allHealthy(compose, env);
    assert.ok((await run(isSecure ? 'backup-token' : 'backup', 'seriatim', 'topic', 'list')).includes(topic));
    if (isSecure) await run('backup-token');
    await run('backup', 'seriatim', 'backup', 'create', backups, '--keep=7d');
    console.log('A backup outlasted the volumes, and restored them.');
  } finally {
    await run('backup', 'rm', '-rf', backups);
  }
}

/**
 * Checks the credentials of the secured cluster, and returns those of its administrator.
 * @param {Compose} compose
 * @param {NodeJS.ProcessEnv} env
 * @param {string} authorityFile gets the authority's certificate
 */
async function checkCredentials(compose, env, authorityFile) {
  const shell = (/** @type {string} */ line, node = 1) =>
    compose('exec', '-T', `seriatim-${node}`, 'sh', '-c', line);
  writeFileSync(authorityFile, await shell('cat /etc/seriatim/authority.pem'));
  const token = (await shell('cat /etc/seriatim/admin-token')).trim();
  for (const node of [1, 2, 3]) {
    const keys = await shell("find / -path /proc -prune -o -name '*.key' -print 2>/dev/null || true", node);
    assert.equal(keys, '/etc/seriatim/node.key\n', `node ${node} must see only its own key:\n${keys}`);
  }

  const checksums = () => shell('sha256sum /etc/seriatim/*');
  const before = await checksums();
  await compose('down');
  await compose('up', '-d');
  await allHealthy(compose, env);
  assert.equal(await checksums(), before, 'a second `up` must keep the credentials');
  await compose('run', '--rm', '-T', '-e', 'RENEW=1', 'certificates');
  assert.notEqual(await checksums(), before, 'RENEW must replace the certificates');

  const list = [
    join(root, 'packages/cli/bin/seriatim.js'),
    'topic',
    'list',
    '--tls-authority',
    authorityFile,
  ];
  await execute(process.execPath, list, { env: { SERIATIM_TOKEN: token } });
  await assert.rejects(execute(process.execPath, list, { env: {} }), /needs a token/);
  console.log('Callers need a token, each node sees only its own key, and the credentials stay.');
  return { token, tls: { authorityFile } };
}

/**
 * @param {string} file
 * @param {NodeJS.ProcessEnv} env
 * @returns {Promise<boolean>}
 */
async function testFile(file, env) {
  const compose = composeCommand(env, file);
  console.log(`Trying ${file} with compose ${(await compose('version', '--short')).trim()} ...`);
  const directory = mkdtempSync(join(tmpdir(), 'seriatim-compose-'));
  try {
    await removeImage(env);
    await compose('up', '-d');
    await allHealthy(compose, env);
    console.log('Compose built the image, and three containers are healthy.');
    await checkLogRotation(compose, env);
    if (file !== secureFile) console.log(`In a container: ${await compose('run', '--rm', '-T', 'example')}`);
    if (file !== secureFile) await checkSqs(compose, env);
    const credentials =
      file === secureFile ? await checkCredentials(compose, env, join(directory, 'authority.pem')) : {};
    const { Cluster } = await import('@seriatim/client');
    const cluster = new Cluster({ endpoints: clientEndpoints(documentedPorts(3)), ...credentials });
    const wrong = await killUnderLoad(cluster, compose, env).finally(() => cluster.close());
    await allHealthy(compose, env);
    await restartsByItself(compose, env);
    await checkRestore(compose, env, file === secureFile);
    await checkUnready(compose, env);
    for (const problem of wrong) console.error(problem);
    return wrong.length === 0;
  } catch (error) {
    console.error(await compose('logs', '--tail', '20'));
    throw error;
  } finally {
    rmSync(directory, { recursive: true, force: true });
    await compose('down', '--volumes', '--timeout', '15');
  }
}

/** @returns {Promise<boolean>} */
async function test() {
  const ports = documentedPorts(3);
  const taken = await takenPorts(ports.map((port) => ({ ...port, peer: 0 })));
  if (taken.length > 0) throw new Error(`port ${taken.join(', ')} of 127.0.0.1 is in use`);
  const engine = await dockerEngine();
  try {
    const env = { ...engine.env, ...baseImages(engine) };
    const held = (await testFile('docker-compose.yml', env)) && (await testFile(secureFile, env));
    await checkImageScript(env);
    return held;
  } finally {
    await engine.stop();
  }
}

prepare();
try {
  const held = await test();
  console.log(held ? 'Held: nothing missing, nothing twice, every user in order.' : 'DID NOT HOLD.');
  process.exitCode = held ? 0 : 1;
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
}
