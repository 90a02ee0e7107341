// Five concurrent requests, with the recipe of docs/how-to/tracing.md in recipe.js. Prints each trace's spans.
import { once } from 'node:events'
import { createRequire } from 'node:module'
import { context, propagation, trace } from '@opentelemetry/api'
import { W3CTraceContextPropagator } from '@opentelemetry/core'
import { HttpInstrumentation } from '@opentelemetry/instrumentation-http'
import { InMemorySpanExporter, SimpleSpanProcessor, TracerProvider } from '@opentelemetry/sdk-trace'
import { connect, open } from 'gokeydb'
import { contextManager } from './recipe.js'

const exporter = new InMemorySpanExporter()
trace.setGlobalTracerProvider(new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }))
context.setGlobalContextManager(contextManager)
propagation.setGlobalPropagator(new W3CTraceContextPropagator())
new HttpInstrumentation({ ignoreOutgoingRequestHook: ({ path }) => path.startsWith('/v1/') }).enable()
const { createServer } = createRequire(import.meta.url)('node:http')

const node = await open({ port: 0 })
const db = process.argv[2] === 'connect' ? await connect(node.url) : node
const queue = db.queue('mail')
queue.work(({ data }) => db.incr(data), { concurrency: 5 })
const server = createServer(async ({ url }, response) => {
  await db.get(url)
  await queue.add(url)
  response.end()
}).listen(0, '127.0.0.1')
await once(server, 'listening')
await Promise.all([1, 2, 3, 4, 5].map((id) => fetch(`http://127.0.0.1:${server.address().port}/${id}`)))
while (exporter.getFinishedSpans().length < 25) await new Promise((resolve) => setTimeout(resolve, 10))

const traces = new Map()
for (const span of exporter.getFinishedSpans()) {
  const { traceId } = span.spanContext()
  const target = span.attributes['gokeydb.key'] ?? span.attributes['url.path'] ?? span.attributes['http.target'] ?? ''
  traces.set(traceId, [...(traces.get(traceId) ?? []), `${span.name} ${target}`.trim()])
}
console.log(
  [...traces.values()]
    .map((spans) => spans.sort().join(', '))
    .sort()
    .join('\n')
)
process.exit()
