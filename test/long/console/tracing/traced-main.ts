/**
 * An application with OpenTelemetry. At its end it prints a {@link Report} as JSON.
 *
 *     traced-main.ts produce|consume ENDPOINT TOPIC MESSAGES [broken]
 *
 * With `broken`, the exporter and a subscriber of each channel throw.
 */
import { subscribe } from 'node:diagnostics_channel';
import { type Attributes, metrics, trace } from '@opentelemetry/api';
import {
  AggregationTemporality,
  InMemoryMetricExporter,
  MeterProvider,
  PeriodicExportingMetricReader,
} from '@opentelemetry/sdk-metrics';
import { InMemorySpanExporter, NodeTracerProvider, SimpleSpanProcessor } from '@opentelemetry/sdk-trace-node';
import { Cluster, OrderedProducer } from '@seriatim/client';
import { instrumentSeriatim } from '@seriatim/opentelemetry';

/** What the exporters got, and the values that the handler saw. */
export interface Report {
  readonly spans: readonly {
    readonly name: string;
    readonly kind: number;
    readonly traceId: string;
    readonly spanId: string;
    readonly parent: string | undefined;
    readonly attributes: Attributes;
  }[];
  readonly points: readonly { readonly name: string; readonly attributes: Attributes }[];
  readonly handled: readonly string[];
}

const [role, endpoint = '', topic = '', count, broken] = process.argv.slice(2);
const spanExporter = new InMemorySpanExporter();
const tracing = new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(spanExporter)] });
tracing.register();
const exporter = new InMemoryMetricExporter(AggregationTemporality.CUMULATIVE);
const metering = new MeterProvider({ readers: [new PeriodicExportingMetricReader({ exporter })] });
metrics.setGlobalMeterProvider(metering);
instrumentSeriatim();

if (broken !== undefined) {
  const fault = new Error('broken on purpose');
  const fail = (): never => {
    throw fault;
  };
  spanExporter.export = fail;
  for (const step of ['send', 'process', 'settle'])
    for (const edge of ['start', 'end']) subscribe(`seriatim:${step}:${edge}`, fail);
  process.on('uncaughtException', (error) => {
    if (error !== fault) throw error;
  });
}

const tracer = trace.getTracer('shop');
const cluster = new Cluster({ endpoints: [endpoint] });
const handled: string[] = [];
if (role === 'produce') {
  await tracer.startActiveSpan('checkout', async (span) => {
    const producer = new OrderedProducer({ cluster });
    const values = Array.from({ length: Number(count) }, (_, index) => `${index}`);
    await Promise.all(values.map((value) => producer.send(topic, { group: 'order-17', value })));
    await producer.close();
    span.end();
  });
} else {
  const worker = cluster.consumer({ topic, subscription: 'billing' });
  await worker.run(async ({ value }) => {
    await new Promise(setImmediate);
    tracer.startSpan('book').end();
    if (handled.push(value.toString()) === Number(count)) void worker.close();
  });
}
cluster.close();

await metering.shutdown();
const report: Report = {
  spans: spanExporter.getFinishedSpans().map((span) => {
    const { name, kind, attributes, parentSpanContext } = span;
    return { name, kind, attributes, ...span.spanContext(), parent: parentSpanContext?.spanId };
  }),
  points: (exporter.getMetrics().at(-1)?.scopeMetrics ?? [])
    .flatMap((scope) => scope.metrics)
    .flatMap(({ descriptor: { name }, dataPoints }) =>
      dataPoints.map(({ attributes }) => ({ name, attributes })),
    ),
  handled,
};
console.log(JSON.stringify(report));
