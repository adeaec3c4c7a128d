import { X509Certificate } from 'node:crypto';
import type { Cluster } from '@seriatim/client';
import type { ClientClock } from '@seriatim/client/internal';
import { SqsError } from '../sqs-error.ts';

const PROBE_MILLISECONDS = 2_000;

/** The health and the metrics of an endpoint. */
export class Monitor {
  draining = false;
  /** By labels. Actions and errors come from fixed lists, so they limit its size. */
  readonly #requests = new Map<string, { count: number; sum: number }>();
  readonly #probe: () => Promise<unknown>;
  #certificateExpiresAt: number | null = null;

  constructor({ clock, admin }: Cluster) {
    const options = { timeout: PROBE_MILLISECONDS };
    this.#probe = cached(clock, PROBE_MILLISECONDS, () => admin.topics.list(options));
  }

  /** Throws `ServiceUnavailable` if a load balancer should choose another endpoint. */
  async requireReady(): Promise<void> {
    if (this.draining) throw new SqsError('ServiceUnavailable', 'the endpoint is shutting down');
    await this.#probe().catch(() => {
      throw new SqsError('ServiceUnavailable', 'the cluster does not answer, or refuses the endpoint');
    });
  }

  /** Notes the certificate chain that the endpoint serves from now on. */
  serves(certificate: string | Buffer): void {
    // A server without a certificate starts, and fails each handshake.
    this.#certificateExpiresAt =
      certificate.length === 0 ? 0 : Date.parse(new X509Certificate(certificate).validTo);
  }

  record(action: string, code: string, milliseconds: number): void {
    const labels = `{action="${action}",code="${code}"}`;
    const { count = 0, sum = 0 } = this.#requests.get(labels) ?? {};
    this.#requests.set(labels, { count: count + 1, sum: sum + milliseconds / 1000 });
  }

  /** The requests and these gauges, in the text format of Prometheus. */
  metrics(given: Readonly<Record<string, number>>): string {
    const gauges = { ...given };
    if (this.#certificateExpiresAt !== null)
      gauges['sqs_certificate_expiry_timestamp_seconds'] = this.#certificateExpiresAt / 1000;
    const name = 'sqs_request_seconds';
    let text = `# TYPE ${name} summary\n`;
    for (const [labels, { count, sum }] of this.#requests) {
      text += `${name}_count${labels} ${count}\n${name}_sum${labels} ${sum}\n`;
    }
    for (const [gauge, value] of Object.entries(gauges)) text += `# TYPE ${gauge} gauge\n${gauge} ${value}\n`;
    return text;
  }
}

/** Calls `load` at most once in `milliseconds`. Callers share its result, also a failure. */
export function cached<T>(
  clock: ClientClock,
  milliseconds: number,
  load: () => Promise<T>,
): () => Promise<T> {
  let last: { readonly at: number; readonly result: Promise<T> } | undefined;
  return () => {
    if (last === undefined || clock.now() - last.at >= milliseconds)
      last = { at: clock.now(), result: load() };
    return last.result;
  };
}
