/**
 * Spans and metrics for OpenTelemetry. Add {@code io.opentelemetry:opentelemetry-api} to use them.
 */
package seriatim.client.opentelemetry;
