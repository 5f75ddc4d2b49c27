// A service that records its orders with the OpenTelemetry SDK, and shuts down. It fails if the SDK
// reports an error. The environment configures the SDK.
const { diag, DiagLogLevel, logs, metrics, trace } = require('@opentelemetry/api')
const { NodeSDK } = require('@opentelemetry/sdk-node')

function fail(...why) {
  console.error(...why)
  process.exitCode = 1
}
diag.setLogger({ error: fail, warn: console.warn }, DiagLogLevel.WARN)

const sdk = new NodeSDK()
sdk.start()

const meter = metrics.getMeter('shop')
const orders = meter.createCounter('shop.orders')
const duration = meter.createHistogram('http.server.request.duration', { unit: 's', description: 'Duration of requests.' })
for (let i = 0; i < Number(process.argv[2]); i++) {
  orders.add(1)
  duration.record(0.25)
  logs.getLogger('shop').emit({ body: `ordered ${i}` })
  trace.getTracer('shop').startSpan('order').end()
}
sdk.shutdown().catch(fail)
