<!-- Edits a cron expression as a sentence, like "Monthly on the 1st at 06:00". -->
<script lang="ts">
  import { fromCron, NEVER, ordinal, toCron, WEEKDAYS, type Recurrence } from './cron';

  interface Props {
    value: string;
    attributes: { id: string; disabled: boolean };
    onchange: (value: string) => void;
  }
  let { value, attributes, onchange }: Props = $props();

  const PERIODS = {
    never: 'Never',
    hour: 'Every full hour',
    day: 'Daily',
    weekday: 'Monday to Friday',
    week: 'Weekly',
    month: 'Monthly',
    custom: 'Custom',
  };

  let typing = $state(false);
  const recurrence = $derived(typing ? undefined : fromCron(value));
  const disabled = $derived(attributes.disabled);
  const edit = (part: Partial<Recurrence>) => onchange(toCron({ ...(recurrence ?? NEVER), ...part }));

  function choose(every: string) {
    typing = every === 'custom';
    if (!typing) edit({ every: every as Recurrence['every'] });
  }

  function type(text: string) {
    typing = true;
    onchange(text);
  }
</script>

<div class="row wrapping">
  <select class="input fit" {...attributes} bind:value={() => recurrence?.every ?? 'custom', choose}>
    {#each Object.entries(PERIODS) as [every, words] (every)}<option value={every}>{words}</option>{/each}
  </select>
  {#if !recurrence}
    <input
      class="input mono fit grow"
      aria-label="Cron expression"
      placeholder="e.g. 0 6 * * mon, or @every 5m"
      {disabled}
      bind:value={() => value, type}
    />
  {:else}
    {#if recurrence.every === 'week'}
      on <select
        class="input fit"
        aria-label="Day of the week"
        {disabled}
        bind:value={() => recurrence.weekday, (weekday) => edit({ weekday })}
      >
        {#each WEEKDAYS as { name, short } (short)}<option value={short}>{name}</option>{/each}
      </select>
    {:else if recurrence.every === 'month'}
      on the <select
        class="input fit"
        aria-label="Day of the month"
        {disabled}
        bind:value={() => recurrence.day, (day) => edit({ day })}
      >
        {#each { length: 28 }, i (i)}<option value={i + 1}>{ordinal(i + 1)}</option>{/each}
      </select>
    {/if}
    {#if recurrence.every !== 'never' && recurrence.every !== 'hour'}
      at <input
        class="input fit"
        type="time"
        aria-label="Time of day"
        required
        {disabled}
        value={recurrence.time}
        oninput={({ currentTarget: { value: time } }) => time && edit({ time })}
      />
    {/if}
  {/if}
</div>
