import { type FailureListener, RefusalError } from '@seriatim/protocol';
import { descriptorLimits, openFilesMax } from '../../runtime/descriptors.ts';
import type { Logger } from '../../runtime/log.ts';
import type { StopList } from '../../runtime/stop-list.ts';
import { HttpServer } from '../../server/http.ts';
import type { HttpApi } from '../../server/http-api.ts';
import { type NodeConfig, splitAddress } from '../config/config.ts';
import type { Security } from '../security.ts';
import type { NodeMetrics } from './metrics.ts';

/**
 * What the HTTP port shows. This port opens first, since a node that waits for its peers is alive.
 */
export interface Page {
  notReady: string | null;
  metrics: NodeMetrics | null;
  api: HttpApi | null;
  /** Counts a failed call of any port. */
  readonly onFailure: FailureListener;
}

/** Opens the HTTP port. The node fills in the page as it starts. */
export async function openPage(
  { config, log }: { readonly config: NodeConfig; readonly log: Logger },
  stops: StopList,
  { guard, tls }: Security,
): Promise<Page> {
  const page: Page = {
    notReady: 'the data directory is being opened',
    metrics: null,
    api: null,
    onFailure: (method, error) => {
      page.metrics?.refused(method, error);
      if (!(error instanceof RefusalError)) log.error({ method, err: error }, 'a bug made a call fail');
    },
  };
  const http = new HttpServer({
    notReady: () => page.notReady,
    metrics: async () => (await page.metrics?.scrape()) ?? { contentType: 'text/plain', body: '' },
    api: () => page.api,
    connections: {
      connectionsMax: config.limits.httpConnectionsMax,
      descriptorMax: descriptorLimits(openFilesMax()).http,
    },
    hostNames: config.httpHostNames,
    guard,
    tls,
    onFailure: page.onFailure,
  });
  await http.listen(splitAddress(config.listen.http));
  stops.add('http', () => http.close());
  return page;
}
