import { StorageError } from '@seriatim/storage';
import { expect, test } from 'vitest';
import { validate } from '../../../src/node/config/config.ts';
import { dropNeedlessTraces, failureReason } from '../../../src/node/program/failure-reason.ts';
import { plainOutput, programOutput } from '../../../src/node/program/output.ts';

const peers = [{ id: 1, address: 'a:1' }];
const listen = { client: 'here:80', peer: '10.0.0.1:2', http: '10.0.0.1:3' };
const config = validate({ nodeId: 1, dataDirectory: '/srv/data', peers, listen, insecure: true });
const system = (fields: object): Error => Object.assign(new Error('from the system'), fields);

test.each([
  [
    system({ syscall: 'listen', code: 'EADDRINUSE', port: 3 }),
    /^port 3 of 10.0.0.1 is in use.* --listen-http$/,
  ],
  [system({ syscall: 'listen', code: 'EACCES', port: 80 }), /no permission .* here:80.* --listen-client$/],
  [system({ syscall: 'listen', code: 'EADDRNOTAVAIL', port: 2 }), /^10.0.0.1:2 is not an address.*-peer$/],
  [system({ syscall: 'getaddrinfo', code: 'ENOTFOUND', hostname: 'here' }), /^here:80 is not an address/],
  [
    new StorageError('io', 'mkdir', system({ code: 'EACCES', path: '/srv' })),
    /^the data directory \/srv\/data can't be used: .* no permission for \/srv$/,
  ],
  [new Error('tls', { cause: system({ code: 'EACCES', path: '/srv/data.key' }) }), /^tls: from the system$/],
  [new StorageError('io', 'it is in use', new Error('Database failed to open')), /^it is in use$/],
])('a failure is told with its remedy: %#', (error, reason) => {
  expect(failureReason(error, config, programOutput.flagOf)).toMatch(reason);
});

test.each([
  [{ syscall: 'listen', code: 'EADDRINUSE', port: 3 }, false],
  [{ code: 'EACCES', path: '/srv/data' }, false],
  [{ code: 'EIO', path: '/srv/data' }, true],
  [{}, true],
])('only a failure without a known remedy keeps its stack traces: %j', (fields, keeps) => {
  const cause = system(fields);
  const error = new Error('outer', { cause });
  dropNeedlessTraces(error, config);
  expect([error, cause].map(({ stack }) => stack?.includes('    at '))).toEqual([keeps, keeps]);
});

test('plain output has warnings and errors as lines of text, and no audit', () => {
  const lines: string[] = [];
  const output = plainOutput('--port', (line) => lines.push(line));
  const log = output.openLog(config);
  log.child({}, { level: 'info' }).info({ action: 'CreateTopic' }, 'audit');
  log.warn({ shard: 3, err: new Error('no\nspace') }, 'it failed');
  log.fatal({ err: new Error('busy') }, 'the start failed');
  output.fail('\u001b[2Jbusy');
  expect(lines).toEqual(['warning: it failed; no space; shard: 3', 'error: \\u001b[2Jbusy']);
});
