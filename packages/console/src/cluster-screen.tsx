import type { NodeSummary, Overview } from '@seriatim/protocol';
import { size } from '@seriatim/protocol/words';
import { overview } from './live.ts';
import { FindingNotice, Table } from './parts.tsx';

/** The nodes, and the findings that `seriatim doctor` shows too. */
export const ClusterScreen = ({ overview: { nodes, findings } }: { overview: Overview }) => (
  <>
    <h1>Cluster</h1>
    <Table
      rows={nodes}
      empty="No node has registered yet."
      columns={{
        Node: ({ id, leadsMeta }) => (
          <>
            Node {id} {leadsMeta && <span class="badge">leads the cluster</span>}
          </>
        ),
        State: ({ answers }) => (
          <span class={answers ? 'badge good' : 'badge bad'}>{answers ? 'up' : 'no answer'}</span>
        ),
        'For clients': ({ address }) => address,
        Console: (node) => <ConsoleLink node={node} />,
        'Free disk': ({ answers, freeBytes }) => (answers ? size(freeBytes) : '-'),
        Version: ({ version }) => version || '-',
        'Leads partitions': ({ ledPartitions }) => ledPartitions,
        'Replicas behind': ({ answers, replicasBehind }) => (answers ? replicasBehind : '-'),
      }}
    />
    <h2>What is wrong</h2>
    {findings.length === 0 ? (
      <p class="notice good">Nothing was found.</p>
    ) : (
      findings.map((one) => <FindingNotice {...one} />)
    )}
  </>
);

/** Where a node listens for HTTP. It is a link only if the browser uses such addresses directly. */
export function ConsoleLink({ node: { httpAddress } }: { node: NodeSummary }) {
  const host = location.host.replace('localhost', '127.0.0.1');
  const isDirect = overview.value?.nodes.filter((node) => node.httpAddress === host).length === 1;
  return isDirect && httpAddress !== '' ? (
    <a class="whole" href={`//${httpAddress}/${location.hash}`}>
      {httpAddress}
    </a>
  ) : (
    httpAddress || '-'
  );
}
