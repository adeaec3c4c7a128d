/** The command on what the cluster remembers of PostgreSQL outboxes. */
import { Cluster } from '@seriatim/client';
import { say, withClient } from '../options/clients.ts';
import type { CommonOptions } from '../options/usage.ts';
import type { Terminal } from '../output/terminal.ts';

/** `outbox forget`. Returns false if the cluster knows no such outbox. */
export async function forgetOutbox(
  terminal: Terminal,
  options: CommonOptions & { readonly id: string },
): Promise<boolean> {
  const { id } = options;
  const existed = await withClient(Cluster)(options, (cluster, call) =>
    cluster.retrying('ForgetOutbox', call, async ({ connection, timeoutMilliseconds, earlierUnknown }) => {
      const answer = await connection.call('ForgetOutbox', { id }, timeoutMilliseconds);
      return answer.existed || earlierUnknown;
    }),
  );
  const text = existed
    ? `The cluster has forgotten outbox ${id}. It watches it again if a relay reports.`
    : `The cluster knows no outbox ${id}.`;
  await say(terminal, options, { id, existed }, text);
  return existed;
}
