// Turns each call of the client into a span of OpenTelemetry.
// Load it after your setup of OpenTelemetry: node --import ./tracing.mjs app.mjs
import { tracingChannel } from 'node:diagnostics_channel';
import { SpanKind, SpanStatusCode, trace } from '@opentelemetry/api';

const tracer = trace.getTracer('raftkv-tui');

tracingChannel('raftkv-tui:call').subscribe({
  start(call) {
    call.span = tracer.startSpan(call.method, { kind: SpanKind.CLIENT });
  },
  error({ error, span }) {
    const message = error.name === 'AbortError' ? error.name : error.kind;
    span.setStatus({ code: SpanStatusCode.ERROR, message });
  },
  asyncEnd({ attempts, outcome, span }) {
    span.setAttributes({ 'raftkv.attempts': attempts, 'raftkv.outcome': outcome });
    span.end();
  },
});
