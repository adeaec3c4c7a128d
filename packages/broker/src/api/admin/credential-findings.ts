import type { Finding } from '@seriatim/protocol';
import { about } from '@seriatim/protocol/words';
import { CERTIFICATE_MILLISECONDS, finding } from './findings.ts';
import type { NodeReport } from './node-report.ts';

/** The finding comes early, because a new authority must reach every client. */
const AUTHORITY_MILLISECONDS = 90 * 86_400_000;
/** As in cluster/prometheus/alerts.yml. */
const RENEWAL_MILLISECONDS = 86_400_000;

type Report = Pick<NodeReport, 'node' | 'authorityExpiresAt' | 'credentials'>;

/**
 * Says what expires soon, and how far a renewal has come. The steps of a renewal are notes during
 * its first day. `nodes` also has the silent nodes.
 */
export function credentialFindings(
  reports: readonly Report[],
  nodes: readonly number[],
  now: number,
): { readonly findings: Finding[]; readonly notes: Finding[] } {
  const strangers = strangerFindings(reports);
  const findings = [
    ...reports.flatMap((report) => authorityFindings(report, now)),
    ...clientFindings(reports, now),
    ...reports.flatMap(refusalFindings),
    ...strangers,
  ];
  const steps = [
    ...(strangers.length === 0 ? secretFindings(reports, nodes) : []),
    ...adminTokenFindings(reports, nodes),
  ];
  const isOverdue = reports.some(
    ({ credentials }) => now - (credentials?.renewingSince ?? now) > RENEWAL_MILLISECONDS,
  );
  return isOverdue ? { findings: [...findings, ...steps], notes: [] } : { findings, notes: steps };
}

function authorityFindings({ node, authorityExpiresAt }: Report, now: number): Finding[] {
  const left = (authorityExpiresAt ?? Number.POSITIVE_INFINITY) - now;
  if (left >= AUTHORITY_MILLISECONDS) return [];
  const advice = 'Replace the authority on all nodes and clients. Renewing a certificate is not enough.';
  return [finding(15, `The certificate authority of node ${node} ${expiry(left)}.`, advice)];
}

function clientFindings(reports: readonly Report[], now: number): Finding[] {
  const least = new Map<string, number>();
  for (const { name, expiresAt } of reports.flatMap(({ credentials }) => credentials?.clients ?? [])) {
    if (expiresAt - now < (least.get(name) ?? CERTIFICATE_MILLISECONDS)) least.set(name, expiresAt - now);
  }
  const advice = 'Renew it, and check its authority. The client shows the new one when it connects again.';
  return [...least].map(([name, left]) =>
    finding(15, `The certificate of client ${name} ${expiry(left)}.`, advice),
  );
}

function refusalFindings({ node, credentials }: Report): Finding[] {
  const advice = 'Its log says why. Correct the files before you restart the node.';
  return (credentials?.refused ?? []).map((setting) =>
    finding(
      33,
      `Node ${node} refuses the files of its setting ${setting}, and uses their earlier content.`,
      advice,
    ),
  );
}

const secretsOf = (reports: readonly Report[]): { node: number; secrets: readonly string[] }[] =>
  reports
    .map(({ node, credentials }) => ({ node, secrets: credentials?.secrets ?? [] }))
    .filter(({ secrets }) => secrets.length > 0);

function strangerFindings(reports: readonly Report[]): Finding[] {
  const known = secretsOf(reports);
  for (const { node, secrets } of known) {
    const stranger = known.find((other) => !other.secrets.some((one) => secrets.includes(one)));
    if (stranger === undefined) continue;
    const problem = `Nodes ${node} and ${stranger.node} share no cluster secret. They can't connect again if their link breaks.`;
    return [
      finding(
        33,
        problem,
        'Restart no node. Put the new secret into the .next file of each node that lacks it.',
      ),
    ];
  }
  return [];
}

function secretFindings(reports: readonly Report[], nodes: readonly number[]): Finding[] {
  const known = secretsOf(reports);
  const first = known.find(({ secrets }) => secrets.length > 1);
  if (first === undefined) return [];
  const warnings = renameWarnings(reports, 'clusterSecretFile');
  if (warnings.length > 0) return warnings;
  // The last secret of a node is the one that stays after the rename.
  const ready = known.filter(({ secrets }) => secrets.at(-1) === first.secrets.at(-1));
  const lacking = without(nodes, ready);
  if (lacking === '') {
    const advice = 'To finish the change, rename the .next file to the clusterSecretFile on each node.';
    return [finding(33, 'All nodes accept the next cluster secret.', advice)];
  }
  const problem = `The next cluster secret of node ${first.node} is not confirmed by ${lacking}.`;
  const advice = "Don't rename it yet. All nodes must run, and have the same .next file.";
  return [finding(33, problem, advice)];
}

/** Each node may have an admin token of its own, so this does not compare them. */
function adminTokenFindings(reports: readonly Report[], nodes: readonly number[]): Finding[] {
  const ready = reports.filter(({ credentials }) => credentials?.hasNextAdminToken);
  if (ready.length === 0) return [];
  const warnings = renameWarnings(reports, 'adminTokenFile');
  if (warnings.length > 0) return warnings;
  const lacking = without(nodes, ready);
  const problem = `All nodes${lacking && ` except ${lacking}`} accept a next admin token.`;
  const advice =
    'When all nodes and users have it, rename the .next file to the adminTokenFile on each node.';
  return [finding(33, problem, advice)];
}

/** A node keeps a successor whose file has become invalid, but a rename would install that file. */
function renameWarnings(reports: readonly Report[], setting: string): Finding[] {
  const refusing = reports.filter(({ credentials }) => credentials?.refused.includes(setting));
  const advice = "Don't rename it yet: it could overwrite a good file. Correct the refused files first.";
  return refusing.map(({ node }) =>
    finding(33, `The .next file for the ${setting} of node ${node} might be invalid.`, advice),
  );
}

/** Names the nodes that are not `ready`. Empty if there are none. */
function without(nodes: readonly number[], ready: readonly { readonly node: number }[]): string {
  const rest = nodes.filter((id) => !ready.some(({ node }) => node === id));
  return rest.map((id) => `node ${id}`).join(' and ');
}

const expiry = (left: number): string => (left > 0 ? `expires in ${about(left)}` : 'has expired');
