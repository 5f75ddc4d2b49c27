<!-- One value of a device at a glance, with what its checks say about it. -->
<script lang="ts">
  import type { Reading } from '../api/types';
  import { toneOf } from '../format/tones';
  import { display } from '../format/values';
  import { capital } from '../format/words';
  import HistoryDialog from '../history/HistoryDialog.svelte';
  import Trend from '../history/Trend.svelte';
  import { openDialog } from '../state/overlays.svelte';
  import Mark from '../ui/Mark.svelte';
  import Status from '../ui/Status.svelte';
  import { amount } from '../views/checks/checks';
  import { isFailing, worst, type Faults } from './faults.svelte';

  interface Props {
    title: string;
    reading: Reading;
    /** The declared type, which a reading without a value lacks. */
    type: string;
    trail?: number[];
    faults: Faults;
  }
  let { title, reading, type, trail, faults }: Props = $props();

  /** The checks of the parts that a health variable sums up. */
  const PARTS = new Map([
    ['temperature', 'temperature'],
    ['fan_status', 'fan'],
    ['power_supply_status', 'power-supply'],
  ]);
  const STATES = ['fan_status', 'power_supply_status', 'battery_health'];

  const { path, name, value } = $derived(reading);
  const good = $derived(reading.quality === 'good');
  const checks = $derived(
    (faults.checks ?? []).filter(
      (c) =>
        !['unused', 'disabled'].includes(c.state) &&
        (c.check === PARTS.get(name) || (c.path === path && c.variable === name)),
    ),
  );
  const failing = $derived(checks.filter(isFailing));
  const declared = $derived.by(() => {
    if (name === 'on_battery') return value === true ? 'warning' : undefined;
    return STATES.includes(name) && value !== 'ok' ? (value === 'failed' ? 'critical' : 'warning') : undefined;
  });
  const severity = $derived(
    good ? worst([faults.severity(path, name), declared, ...failing.map((c) => c.state)]) : undefined,
  );

  const text = $derived.by(() => {
    if (name === 'on_battery' && typeof value === 'boolean') return value ? 'Battery' : 'Mains';
    // A missing part fails its check, even if all remaining parts are OK.
    if (good && STATES.includes(name) && value === 'ok' && failing.length) return 'Fault';
    return value === 'ok' ? 'OK' : capital(display(value, reading.type, reading.unit));
  });
  const note = $derived.by(() => {
    if (type === 'string') {
      const parts = new Set(checks.filter((c) => c.path !== path).map((c) => c.path)).size;
      const faulty = new Set(failing.map((c) => c.path)).size;
      if (!parts) return '';
      if (faulty) return `${faulty} of ${parts} faulty`;
      return value === 'ok' && checks.every((c) => c.state === 'ok') ? `${parts} of ${parts} OK` : '';
    }
    const measuring = checks.filter((c) => c.threshold_unit === reading.unit && c.value !== '');
    const [first] = (failing.length ? measuring.filter(isFailing) : measuring).toSorted(
      (a, b) => Number(b.value) - Number(a.value),
    );
    const limit = first && (first.warning || first.critical);
    if (!limit) return '';
    // Sensors have different limits, so one that is not the hottest is named.
    const other = first.path !== path && failing.length && Math.abs(Number(first.value) - Number(value)) > 1;
    return `${other ? `${first.label}: limit` : 'limit'} ${amount(limit, first.threshold_unit)}`;
  });
</script>

<li class={['card', { stale: !good, raised: severity }]} data-tone={severity ? toneOf(severity) : 'normal'}>
  <button
    class="soft small"
    aria-haspopup="dialog"
    aria-label="{title}: chart"
    onclick={() => openDialog(HistoryDialog, { path, name, type })}
  >
    <bdi>{title}</bdi>
  </button>
  <strong class="row">
    {#if severity}<Mark tone={toneOf(severity)} label={severity} />{/if}
    <bdi class="clip number" title={text}>{text}</bdi>
  </strong>
  <span class="note small soft clip" title={note}>
    {#if good}{note}
    {:else if reading.reason === 'not-yet-read'}No value yet
    {:else}<Status word={reading.reason ?? reading.quality} tone={toneOf(reading.quality)} />{/if}
  </span>
  <div class="trend">
    {#if good && (type === 'float64' || reading.unit)}<Trend address="{path}:{name}" {trail} large />{/if}
  </div>
</li>

<style>
  li {
    --spark-height: 28px;
    position: relative;
    padding-top: 10px;
    border-radius: 8px;
  }
  li > :not(.trend) {
    padding-inline: 12px;
  }
  button {
    overflow-wrap: anywhere;
  }
  button::after {
    position: absolute;
    inset: 0;
    content: '';
  }
  li:hover {
    border-color: var(--accent);
  }
  strong {
    font-size: 20px;
    line-height: 30px;
    letter-spacing: -0.02em;
  }
  .note {
    min-height: 16px;
  }
  .trend {
    min-height: 10px;
    margin-top: auto;
  }
  .raised {
    border-color: color-mix(in srgb, var(--tone-mark) 50%, transparent);
    color: var(--tone);
  }
</style>
