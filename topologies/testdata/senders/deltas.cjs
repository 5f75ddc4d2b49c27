// A service that exports three times, each time with other values and another series of orders. It
// prints what the SDK reports. The environment configures the exporter.
const { setTimeout } = require('node:timers/promises')
const { diag, DiagConsoleLogger, DiagLogLevel } = require('@opentelemetry/api')
const { OTLPMetricExporter } = require('@opentelemetry/exporter-metrics-otlp-proto')
const { AggregationType, MeterProvider, PeriodicExportingMetricReader } = require('@opentelemetry/sdk-metrics')

diag.setLogger(new DiagConsoleLogger(), DiagLogLevel.WARN)
const provider = new MeterProvider({
  readers: [new PeriodicExportingMetricReader({ exporter: new OTLPMetricExporter() })],
  views: [{ instrumentName: 'wait', aggregation: { type: AggregationType.EXPONENTIAL_HISTOGRAM } }],
})
const meter = provider.getMeter('shop')
const orders = meter.createCounter('orders')
const histograms = [meter.createHistogram('size'), meter.createHistogram('wait', { unit: 's' })]

async function run() {
  for (let round = 0; round < 3; round++) {
    for (let i = 1; i <= 100; i++) {
      orders.add(1, { shelf: round % 2 })
      histograms.forEach((h) => h.record(100 * round + i))
    }
    await setTimeout(600)
    await provider.forceFlush()
  }
  await provider.shutdown()
}
run()
