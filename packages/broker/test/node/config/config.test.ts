import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { loadConfig, type NodeConfig, splitAddress } from '../../../src/node/config/config.ts';
import { ConfigError } from '../../../src/node/config/config-error.ts';
import { settingNames } from '../../../src/node/config/setting-names.ts';

const directory = mkdtempSync(join(tmpdir(), 'seriatim-config-'));
afterAll(() => rmSync(directory, { recursive: true }));

const complete = { nodeId: 1, dataDirectory: '/data', peers: [{ id: 1, address: 'a:7201' }] };
let files = 0;
/** Of the newest `load`. */
let warnings: string[] = [];
function load(
  file: unknown,
  args: readonly string[] = [],
  environment: Record<string, string> = {},
): NodeConfig {
  warnings = [];
  const path = join(directory, `${files++}.json`);
  writeFileSync(path, typeof file === 'string' || file instanceof Buffer ? file : JSON.stringify(file));
  return loadConfig({
    arguments: ['--config', path, ...args],
    environment,
    onWarning: (text) => warnings.push(text),
  });
}
function wrong(...given: Parameters<typeof load>): string {
  try {
    load(...given);
  } catch (error) {
    if (error instanceof ConfigError) return error.message;
    throw error;
  }
  throw new Error('it was taken');
}

describe('the configuration of a node', () => {
  test('takes SERIATIM_DEFAULT_ZONE unless it is empty, or the zone is set', () => {
    const zoneOf = (text: string, file: object = complete) =>
      load(file, [], { SERIATIM_DEFAULT_ZONE: text }).zone;
    expect([zoneOf(''), zoneOf('a'), zoneOf('a', { ...complete, zone: 'b' })]).toEqual([undefined, 'a', 'b']);
    expect(warnings).toEqual([]);
    expect(wrong(complete, [], { SERIATIM_DEFAULT_ZONE: 'a b' })).toContain('1 to 253');
    expect(wrong(complete, [], { SERIATIM_ZONE: '' })).toContain('1 to 253');
  });

  test('fills in defaults and advertises where it listens', () => {
    const config = load({ ...complete, insecure: true, listen: { client: 'here:9000' } });
    expect(config.listen).toEqual({ client: 'here:9000', peer: '127.0.0.1:7201', http: '127.0.0.1:7301' });
    expect(config.advertise).toEqual({ client: 'here:9000', peer: '127.0.0.1:7201' });
    expect(config.raft).toEqual({ electionTimeoutMilliseconds: 1000, heartbeatMilliseconds: 100 });
    expect(Object.isFrozen(config.limits)).toBe(true);
  });

  test('takes flags before environment before file', () => {
    const file = { ...complete, logLevel: 'error', dataDirectory: '/file', retentionCheckMilliseconds: 500 };
    const environment = { SERIATIM_LOG_LEVEL: 'warn', SERIATIM_DATA_DIRECTORY: '/environment' };
    const config = load(file, ['--log-level', 'debug'], environment);
    expect(config.logLevel).toBe('debug');
    expect(config.dataDirectory).toBe('/environment');
    expect(config.retentionCheckMilliseconds).toBe(500);
  });

  test('needs no file when everything is said otherwise', () => {
    const config = loadConfig({
      arguments: ['--node-id=2', '--listen-client', '127.0.0.1:1'],
      environment: { SERIATIM_DATA_DIRECTORY: 'd', SERIATIM_PEERS: '1=a:1, 2=[::1]:7202' },
    });
    expect(config.peers).toEqual([
      { id: 1, address: 'a:1' },
      { id: 2, address: '[::1]:7202' },
    ]);
    expect(splitAddress('[::1]:7202')).toEqual({ host: '::1', port: 7202 });
  });

  test.each([
    ['dataDirectory', { ...complete, dataDirectory: undefined }],
    ['nodeId', { ...complete, nodeId: 0 }],
    ['nodeId', { ...complete, nodeId: 1_000 }],
    ['nodeIdd', { ...complete, nodeIdd: 1 }],
    ['listen.client', { ...complete, listen: { client: 'nowhere' } }],
    ['listen.client', { ...complete, listen: { client: '127.example.com:7101' } }],
    ['listen.peer', { ...complete, listen: { peer: '10.0.0.1:7201' } }],
    ['listen.http', { ...complete, adminTokenFile: 't', listen: { http: '[::]:7301' } }],
    ['tls.keyFile', { ...complete, tls: { certificateFile: 'c', authorityFile: 'a' } }],
    ['advertise.client', { ...complete, listen: { client: '0.0.0.0:7101' } }],
    ['advertise.peer', { ...complete, listen: { peer: '[::]:7201' } }],
    ['listen.http', { ...complete, listen: { http: 'host:70000' } }],
    ['limits.messageBytesMax', { ...complete, limits: { messageBytesMax: 1.5 } }],
    ['limits.messageBytesMax', { ...complete, limits: { messageBytesMax: 2000, requestBytesMax: 1000 } }],
    ['limits.bytes', { ...complete, limits: { bytes: 1 } }],
    ['peers', { ...complete, peers: [] }],
    ['peers', { ...complete, peers: [complete.peers[0], complete.peers[0]] }],
    ['peers.0.address', { ...complete, peers: [{ id: 1, address: 'x' }] }],
    ['raft.heartbeatMilliseconds', { ...complete, raft: { heartbeatMilliseconds: 900 } }],
    ['freeSpace.runBytesMin', { ...complete, freeSpace: { runBytesMin: 2, produceBytesMin: 1 } }],
    ['logLevel', { ...complete, logLevel: 'loud' }],
    ['--config', '{'],
    ['--config', '[]'],
  ])('refuses a wrong %s by name', (name, file) => {
    expect(wrong(file).startsWith(`${name}:`)).toBe(true);
  });

  test('names the flag or variable that is wrong', () => {
    expect(wrong(complete, ['--node-id', 'one'])).toMatch(/^--node-id: "one" must be a whole number/);
    expect(wrong(complete, [], { SERIATIM_PEERS: '1:2' })).toMatch(/^SERIATIM_PEERS: "1:2" must be/);
    expect(wrong(complete, ['--colour', 'red'])).toMatch(/^--colour: unknown flag/);
    expect(wrong(complete, ['--node-id'])).toMatch(/^--node-id: needs a value/);
    expect(() => loadConfig({ arguments: ['--config', '/nowhere'], environment: {} })).toThrow(
      /^--config: \/nowhere/,
    );
  });

  test('refuses a node id that could not be registered, with the limit', () => {
    const peers = [{ id: 1000, address: 'a:7201' }];
    expect(wrong({ ...complete, nodeId: 1000, peers })).toBe('nodeId: must be a whole number from 1 to 999');
    expect(wrong({ ...complete, peers: [...complete.peers, ...peers] })).toBe(
      'peers.1.id: must be a whole number from 1 to 999',
    );
  });

  test('gives every setting a flag and a variable of its own', () => {
    expect(settingNames.find(({ setting }) => setting === 'limits.requestBytesInFlightMax')).toEqual({
      setting: 'limits.requestBytesInFlightMax',
      flag: '--limits-request-bytes-in-flight-max',
      variable: 'SERIATIM_LIMITS_REQUEST_BYTES_IN_FLIGHT_MAX',
    });
    expect(new Set(settingNames.map(({ flag }) => flag)).size).toBe(settingNames.length);
  });
});

describe('unknown names', () => {
  test('in the file come before the setting that they leave missing', () => {
    expect(wrong({ ...complete, nodeId: undefined, nodeID: 1 }, ['--shutdown-milliseconds=soon'])).toMatch(
      /^nodeID: .*unknown setting "nodeID" \(the nearest known one is "nodeId"\)$/,
    );
  });

  test.each([
    [{ dataDir: 'd' }, '"dataDirectory"'],
    [{ data_directory: 'd' }, '"dataDirectory"'],
    [{ limit: {} }, '"limits"'],
    [{ messageBytesMax: 1 }, '"messageBytesMax" inside "limits"'],
    [{ 'listen.http': 'a:1' }, '"http" inside "listen"'],
    [{ tls: { certFile: 'c' } }, '"certificateFile" inside "tls"'],
    [{ peers: [{ id: 1, adress: 'a:1' }] }, '"address"'],
  ])('such as %j get the nearest right name', (more, nearest) => {
    expect(wrong({ ...complete, ...more })).toContain(`the nearest known one is ${nearest})`);
  });

  test('are all named at once', () => {
    expect(wrong({ ...complete, zon: 'a', raft: { beat: 1 } })).toMatch(/"beat".*"zon"/);
  });

  test('do not count in a part of the file that a flag replaces', () => {
    expect(load({ ...complete, peers: [{ host: 'a' }] }, ['--peers=1=b:1']).peers).toEqual([
      { id: 1, address: 'b:1' },
    ]);
  });

  test('of flags get the nearest flag', () => {
    expect(wrong(complete, ['--data-dir', 'd'])).toBe(
      '--data-dir: unknown flag; the nearest known one is --data-directory',
    );
    expect(wrong(complete, ['node.json'])).toContain('--config FILE');
  });

  test('of variables are warnings, apart from those of other programs', () => {
    load(complete, [], {
      SERIATIM_LOGLEVEL: 'secret',
      SERIATIM_TOKEN: 't',
      SERIATIM_PORT: 'tcp://10.0.0.1:7101',
      SERIATIM_PORT_7101_TCP_ADDR: '10.0.0.1',
      SERIATIM_PEERS_SERVICE_HOST: '10.0.0.1',
    });
    expect(warnings).toEqual([
      'the unknown variable SERIATIM_LOGLEVEL is ignored; the nearest known one is SERIATIM_LOG_LEVEL',
    ]);
  });
});

describe('sizes and times', () => {
  test('take units in the file, in flags and in variables, and plain numbers too', () => {
    const config = load(
      {
        ...complete,
        entryCacheBytesMax: '512MiB',
        storage: { scrubIntervalMilliseconds: '7d', segmentBytes: 70_000 },
      },
      ['--shutdown-milliseconds=30s', '--retention-check-milliseconds=500'],
      { SERIATIM_CATCH_UP_BYTES_PER_SECOND_MAX: '50 MB' },
    );
    expect(config).toMatchObject({
      entryCacheBytesMax: 2 ** 29,
      storage: { scrubIntervalMilliseconds: 604_800_000, segmentBytes: 70_000 },
      shutdownMilliseconds: 30_000,
      retentionCheckMilliseconds: 500,
      catchUpBytesPerSecondMax: 50_000_000,
    });
  });

  test.each([
    [{ entryCacheBytesMax: '30s' }, 'entryCacheBytesMax: "30s" must be a whole number of bytes, or a size'],
    [{ peers: [{ id: '1', address: 'a:1' }] }, 'from 1 to 999, without quotes'],
    [{ entryCacheBytesMax: '512M' }, '"512M" must be'],
    [{ shutdownMilliseconds: '1MB' }, '"1MB" must be a whole number of milliseconds, or a time'],
    [{ shutdownMilliseconds: '2m' }, 'from 100 to 60000 (milliseconds), but is 120000'],
    [{ limits: { requestMessagesMax: '1kB' } }, '"1kB" must be a whole number'],
  ])('refuse %j', (more, message) => {
    expect(wrong({ ...complete, ...more })).toContain(message);
  });
});

describe('the file', () => {
  const text = JSON.stringify({ ...complete, dataDirectory: '/müller' }, null, 2).replaceAll('\n', '\r\n');

  test.each([
    ['UTF-8 with a byte order mark', Buffer.from(`\ufeff${text}`)],
    ['UTF-16', Buffer.from(`\ufeff${text}`, 'utf16le')],
    ['UTF-16 with the high byte first', Buffer.from(`\ufeff${text}`, 'utf16le').swap16()],
  ])('can be %s', (_name, bytes) => {
    expect(load(bytes).dataDirectory).toBe('/müller');
  });

  test('is refused in another encoding, unless a release has stored data under the misread name', () => {
    const file = { ...complete, dataDirectory: join(directory, 'müller') };
    const bytes = Buffer.from(JSON.stringify(file, null, 2), 'latin1');
    expect(wrong(bytes)).toContain('line 3 is not UTF-8');
    mkdirSync(join(directory, 'm\ufffdller'));
    expect(load(bytes).dataDirectory).toBe(join(directory, 'm\ufffdller'));
    expect(warnings).toEqual([expect.stringMatching(/is not UTF-8.* rename/)]);
  });

  test.each([
    ['{\r\n  "a": 1,\r\n}', 'line 3, column 1 has an unexpected "}"; remove the comma'],
    ['{\n  "a": 1\n  "b": 2\n}', 'line 3, column 3 has an unexpected "\\""; a comma or a colon is missing'],
    ['{\n  // node\n}', 'line 2, column 3 has an unexpected "/"; JSON has no comments'],
    ['{"a": "C:\\data"}', 'line 1, column 11 has an unexpected "d"; write each backslash twice'],
    ['{"a": 30s}', 'line 1, column 9 has an unexpected "s"; names and texts need'],
    ['{"a": True, "b": " at position 99"}', 'line 1, column 7 has an unexpected "T"'],
    ['{"a": "b\n}', 'line 1, column 9 has an unexpected U+000A; a closing quote is missing'],
    ['{"a":\u00a01}', 'line 1, column 6 has an unexpected U+00A0'],
    ['{}\n{}', 'line 2, column 1 has an unexpected "{"'],
    ['{\n  "a": [1', 'it ends at line 2, column 10'],
    ['\n', 'is empty'],
  ])('%j is refused with the place of the mistake', (content, message) => {
    expect(wrong(content)).toContain(message);
  });
});

test('~ is the home directory in every path', () => {
  const tls = { certificateFile: '~/node-{id}.pem', keyFile: '~/key', authorityFile: '~/authority' };
  writeFileSync(join(directory, 'home.json'), JSON.stringify({ ...complete, dataDirectory: '~', tls }));
  const config = loadConfig({
    arguments: ['--config=~/home.json', '--admin-token-file=~/token'],
    environment: { HOME: directory, SERIATIM_CLUSTER_SECRET_FILE: '~/a/~/secret' },
  });
  expect(config).toMatchObject({
    dataDirectory: directory,
    adminTokenFile: `${directory}/token`,
    clusterSecretFile: `${directory}/a/~/secret`,
    tls: {
      certificateFile: `${directory}/node-{id}.pem`,
      keyFile: `${directory}/key`,
      authorityFile: `${directory}/authority`,
    },
  });
});
