<!-- Shows what the node warns of before an edit, and asks what is to become of a leaver's definitions. -->
<script lang="ts">
  import { byName, call, records } from '../api/tree';
  import { plural } from '../format/words';
  import { toastFailure } from '../state/overlays.svelte';
  import Dialog from '../ui/Dialog.svelte';

  interface Props {
    title: string;
    warnings: string[];
    submit: string;
    run: () => Promise<unknown>;
    close: () => void;
  }
  let { title, warnings, submit, run, close }: Props = $props();

  const HAND_OVER = /banyan users hand-over (\S+)(?: --token (\S+))?$/;
  const CHOICES = [
    ['', 'Review them later', 'An alert asks for that until someone has.'],
    ['hand_over_authored', 'Take them over', 'They all run with your rights, including scripts and actions.'],
    ['stop_authored', 'Stop them all', 'For a dismissal or a stolen account. Alerts may then reach nobody.'],
  ] as const;

  const leavers = $derived(
    warnings.flatMap((text): Record<string, string>[] => {
      const [, user, token] = HAND_OVER.exec(text) ?? [];
      return user ? [token ? { user, token_id: token } : { user }] : [];
    }),
  );
  const paragraphs = $derived(warnings.filter((text) => !HAND_OVER.test(text)));
  let chosen = $state('');

  async function confirm() {
    await run(); // first, so that an unreachable site does not keep the account open
    if (chosen) await Promise.all(leavers.map((texts) => applyChoice(texts).catch(toastFailure)));
    close();
  }

  async function applyChoice(texts: Record<string, string>) {
    const results = byName((await call(`/system:${chosen}`, { texts })).results);
    const [refused, remaining] = [records(results.refused), records(results.remaining)];
    if (remaining.length)
      throw new Error(
        `Not stopped, so check: ${remaining
          .map((row) => `${row.path} (${row.reason})`)
          .slice(0, 10)
          .join(', ')}`,
      );
    if (refused.length)
      throw new Error(`${plural(refused.length, 'definition')} not taken over: see Settings › Leavers`);
  }
</script>

<Dialog help={leavers.length > 0 ? 'view/leavers' : undefined} {title} {close} {submit} danger onsubmit={confirm}>
  {#each paragraphs as paragraph, i (i)}<p class="soft wrap">{paragraph}</p>{/each}
  {#if leavers.length > 0}
    {#each CHOICES as [value, label, remark] (value)}
      <label class="choice">
        <input type="radio" name="definitions" {value} bind:group={chosen} />
        <span><strong>{label}</strong><span class="muted">{remark}</span></span>
      </label>
    {/each}
  {/if}
</Dialog>
