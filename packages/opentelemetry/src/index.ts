/**
 * `seriatim/opentelemetry`: with {@link instrumentSeriatim}, one trace covers the whole path of a
 * message. {@link contextOf} gives the parent for your own spans. Install `@opentelemetry/api`, and
 * set up your OpenTelemetry SDK as usual.
 *
 * @module seriatim/opentelemetry
 */

export { contextOf } from './creation-context.ts';
export { instrumentSeriatim } from './instrumentation.ts';
