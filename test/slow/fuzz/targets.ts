import { HTTP_TARGETS } from './http-targets.ts';
import { LINK_TARGETS } from './link-targets.ts';
import { PEER_REQUEST_TARGETS } from './peer-request-targets.ts';
import { PROTOCOL_TARGETS } from './protocol-targets.ts';
import { REPLICATION_TARGETS } from './replication-targets.ts';
import { STREAM_TARGETS } from './stream-targets.ts';
import type { Target } from './target.ts';

/** The decoders of network bytes. A new decoder gets a target here. */
export const TARGETS: readonly Target[] = [
  ...STREAM_TARGETS,
  ...LINK_TARGETS,
  ...REPLICATION_TARGETS,
  ...PEER_REQUEST_TARGETS,
  ...PROTOCOL_TARGETS,
  ...HTTP_TARGETS,
];
