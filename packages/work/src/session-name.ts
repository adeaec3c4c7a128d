/**
 * The session of a worker's consumer names the node in which it runs. Only that node can resume
 * the session, so a leader need not wait for it while the node is silent.
 */
const PREFIX = /^work-at-(\d+)-/;

export const sessionPrefix = (node: number): string => `work-at-${node}-`;

/** The node that runs the session; undefined: it belongs to a client. */
export function nodeOfSession(session: string): number | undefined {
  const node = PREFIX.exec(session)?.[1];
  return node === undefined ? undefined : Number(node);
}
