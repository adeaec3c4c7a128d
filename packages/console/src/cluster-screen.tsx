import type { Overview } from '@seriatim/protocol';
import { size } from '@seriatim/protocol/words';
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
        Address: ({ address }) => address,
        'Free disk': ({ answers, freeBytes }) => (answers ? size(freeBytes) : '-'),
        Version: ({ version }) => version || '-',
        'Leads partitions': ({ ledPartitions }) => ledPartitions,
        'Replicas behind': ({ replicasBehind }) => replicasBehind,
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
