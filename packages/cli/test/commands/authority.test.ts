import 'reflect-metadata';
import { KeyObject, webcrypto, X509Certificate } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as x509 from '@peculiar/x509';
import { expect, it, onTestFinished } from 'vitest';
import { parseCertificates } from '../../../broker/src/net/certificates.ts';
import { run } from '../../src/program.ts';
import { Sink } from '../sink.ts';

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
const newKeys = () => webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);
const NODE = 'seriatim-node-1';
const KEYS = {
  root: await newKeys(),
  other: await newKeys(),
  middle: await newKeys(),
  [NODE]: await newKeys(),
};

async function signed(name: keyof typeof KEYS, by: keyof typeof KEYS, untilYear: number): Promise<string> {
  const certificate = await x509.X509CertificateGenerator.create({
    subject: `CN=${name}`,
    issuer: `CN=${by}`,
    notBefore: new Date(Date.UTC(2020)),
    notAfter: new Date(Date.UTC(untilYear)),
    signingAlgorithm: ALGORITHM,
    publicKey: KEYS[name].publicKey,
    signingKey: KEYS[by].privateKey,
    extensions: [new x509.BasicConstraintsExtension(name !== NODE)],
  });
  return `${certificate.toString('pem')}\n`;
}

const root = (year: number) => signed('root', 'root', year);
const other = (year: number) => signed('other', 'other', year);
const middle = (year: number) => signed('middle', 'root', year);
const [direct, indirect] = [signed(NODE, 'root', 2040), signed(NODE, 'middle', 2040)];

it.each([
  ['one authority', [direct], [root(2035)], 2035],
  ['an expired authority', [direct], [root(2025)], 2025],
  ['unrelated authorities', [direct], [other(2031), root(2035), other(2045)], 2035],
  ['an authority that was renewed with its key', [direct], [root(2035), root(2045)], 2045],
  ['an intermediate that expires first', [indirect, middle(2033)], [root(2035)], 2033],
  ['a root that expires first', [indirect], [middle(2038), root(2035)], 2035],
  ['a root that a stranger has signed too', [direct, signed('root', 'other', 2045)], [root(2035)], 2035],
])('a node knows when the trust in it ends, with %s', async (_what, chain, trusted, year) => {
  const key = KeyObject.from(KEYS[NODE].privateKey).export({ type: 'pkcs8', format: 'pem' });
  const files = [(await Promise.all(chain)).join(''), `${key}`, (await Promise.all(trusted)).join('')];
  const { expiresAt, authorityExpiresAt, authorityEndOf } = parseCertificates(1, files, Date.UTC(2030));
  expect([expiresAt, authorityExpiresAt]).toEqual([Date.UTC(2040), Date.UTC(year)]);
  expect(authorityEndOf(new X509Certificate(files[0] ?? '').raw)).toBe(Date.UTC(year));
});

it('certificates create warns if a renewed certificate would outlast its authority', async () => {
  const out = mkdtempSync(join(tmpdir(), 'seriatim-authority-'));
  onTestFinished(() => rmSync(out, { recursive: true }));
  const create = async (days: string): Promise<string> => {
    const [stdout, stderr] = [new Sink(), new Sink()];
    const words = ['certificates', 'create', '--client', 'shop', '--out', out, '--days', days];
    expect(await run(words, { stdout, stderr, env: {} })).toBe(0);
    return stderr.text;
  };
  expect(await create('3650')).not.toContain('Warning');
  expect(await create('365')).not.toContain('Warning');
  expect(await create('3650')).toContain('Warning: the authority is valid only until');
});
