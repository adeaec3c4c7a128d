import type { NodeId } from '@seriatim/multiraft';
import { expect, test } from 'vitest';
import { credentialFindings } from '../../../src/api/admin/credential-findings.ts';
import type { CredentialReport } from '../../../src/contracts/credentials.ts';

const CALM: CredentialReport = { refused: [], secrets: ['a'], hasNextAdminToken: false, clients: [] };
const CHANGING = { secrets: ['a', 'b'] };
const shop = (days: number) => ({ clients: [{ name: 'shop', expiresAt: days * 86_400_000 }] });

test.each<[string, (Partial<CredentialReport> | undefined)[], string[]]>([
  ['nothing to renew', [shop(14), undefined], []],
  ['one client on two nodes', [shop(3), shop(13)], ['client shop expires in 3 days']],
  ['bad files', [{}, { refused: ['tls'] }], ['Node 2 refuses the files of its setting tls']],
  ['the same next secret', [CHANGING, CHANGING], ['All nodes accept']],
  ['one rename', [{ secrets: ['b'] }, CHANGING], ['All nodes accept']],
  ['a missing next secret', [CHANGING, {}], ['not confirmed by node 2']],
  ['different next secrets', [CHANGING, { secrets: ['a', 'c'] }], ['not confirmed by node 2']],
  ['a silent node', [CHANGING], ['not confirmed by node 2']],
  ['a report without credentials', [CHANGING, undefined], ['not confirmed by node 2']],
  ['an early rename', [{ secrets: ['b'] }, {}], ['Nodes 1 and 2 share no cluster secret']],
  ['one next admin token', [{ hasNextAdminToken: true }, {}], ['except node 2']],
])('says what to do for %s', (_name, parts, expected) => {
  const reports = parts.map((part, at) => ({
    node: (at + 1) as NodeId,
    credentials: part && { ...CALM, ...part },
  }));
  const { findings, notes } = credentialFindings(reports, [1, 2], 0);
  const problems = [...findings, ...notes].map(({ problem }) => problem);
  expect(problems).toEqual(expected.map((text) => expect.stringContaining(text)));
});

test.each([
  ['adminTokenFile', { hasNextAdminToken: true }],
  ['clusterSecretFile', CHANGING],
])('doctor advises against the rename while a node refuses the files of %s', (setting, change) => {
  const notes = (...refusals: string[][]): string => {
    const reports = refusals.map((refused, at) => ({
      node: (at + 1) as NodeId,
      credentials: { ...CALM, ...change, refused },
    }));
    return JSON.stringify(credentialFindings(reports, [1, 2], 0));
  };
  for (const text of [notes([], [setting]), notes([setting], [setting])]) {
    expect(text).toContain("Don't rename it yet");
    expect(text).not.toMatch(/All nodes accept|rename the \.next file/);
  }
  expect(notes([], ['tls'])).toContain(`rename the .next file to the ${setting}`);
});

test.each<[string, Partial<CredentialReport>, number, number]>([
  ['a certificate that expires', shop(3), 1, 0],
  ['bad files', { refused: ['tls'] }, 1, 0],
  ['another secret', { secrets: ['b'] }, 1, 0],
  ['a renewal of one day', { ...CHANGING, renewingSince: -86_400_000 }, 0, 1],
  ['a longer renewal', { ...CHANGING, renewingSince: -86_400_001 }, 1, 0],
])('tells findings from notes: %s', (_name, part, ...counts) => {
  const reports = [{ ...CALM, ...part }, CALM].map((credentials, at) => ({
    node: (at + 1) as NodeId,
    credentials,
  }));
  const { findings, notes } = credentialFindings(reports, [1, 2], 0);
  expect([findings.length, notes.length]).toEqual(counts);
});
