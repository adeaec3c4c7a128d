import { type Counter, type Histogram, type MeterProvider, metrics } from '@opentelemetry/api';

/** The name of this package's tracer and meter. */
export const SCOPE = '@seriatim/opentelemetry';

/** The buckets that the conventions advise, in seconds. */
const BOUNDARIES = [0.005, 0.01, 0.025, 0.05, 0.075, 0.1, 0.25, 0.5, 0.75, 1, 2.5, 5, 7.5, 10];

/** The metrics of the messaging conventions. */
export interface Instruments {
  readonly sent: Counter;
  readonly consumed: Counter;
  readonly operationDuration: Histogram;
  readonly processDuration: Histogram;
}

let current: { readonly provider: MeterProvider; readonly instruments: Instruments } | null = null;

/**
 * The instruments of the global meter provider. Unlike a tracer, a meter does not follow a provider
 * that is registered later, so each use asks for the provider.
 */
export function instruments(): Instruments {
  const provider = metrics.getMeterProvider();
  if (current?.provider !== provider) current = { provider, instruments: create(provider) };
  return current.instruments;
}

function create(provider: MeterProvider): Instruments {
  const meter = provider.getMeter(SCOPE);
  const counter = (name: string, description: string): Counter =>
    meter.createCounter(name, { description, unit: '{message}' });
  const histogram = (name: string, description: string): Histogram =>
    meter.createHistogram(name, { description, unit: 's', advice: { explicitBucketBoundaries: BOUNDARIES } });
  return {
    sent: counter('messaging.client.sent.messages', 'Messages that the application tried to send'),
    consumed: counter('messaging.client.consumed.messages', 'Messages that the application got'),
    operationDuration: histogram(
      'messaging.client.operation.duration',
      'Time of a send, a call or a settlement',
    ),
    processDuration: histogram('messaging.process.duration', 'Time of a handler'),
  };
}
