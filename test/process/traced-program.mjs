/** Prints the spans of a put whose leader is frozen. It runs beside the installed examples. */
import { trace } from '@opentelemetry/api';
import {
  InMemorySpanExporter,
  NodeTracerProvider,
  SimpleSpanProcessor,
} from '@opentelemetry/sdk-trace-node';
import { startCluster } from 'raftkv-tui/testing';

const exporter = new InMemorySpanExporter();
const provider = new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] });
provider.register();
await import('./tracing.mjs');

await using cluster = await startCluster({ nodes: 3 });
const client = await cluster.client();
await client.put('order', 'new');
await cluster.fault('pause leader');

const { traceId, spanId, tookMs } = await trace
  .getTracer('shop')
  .startActiveSpan('request', async (request) => {
    const startedAt = performance.now();
    await client.put('order', 'paid', { deadlineMs: 60_000 });
    return { ...request.spanContext(), tookMs: performance.now() - startedAt };
  });

await provider.forceFlush();
const spans = exporter
  .getFinishedSpans()
  .filter((span) => span.spanContext().traceId === traceId)
  .map(({ name, attributes, parentSpanContext, duration: [seconds, nanoseconds] }) => ({
    name,
    ...attributes,
    isChild: parentSpanContext.spanId === spanId,
    ms: seconds * 1e3 + nanoseconds / 1e6,
  }));
console.log(JSON.stringify({ tookMs, spans }));
