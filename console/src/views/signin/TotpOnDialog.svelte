<script lang="ts">
  import { changing } from '../../api/resource.svelte';
  import { totp, type TotpKey } from '../../api/signin';
  import { download } from '../../format/download';
  import { session } from '../../state/session.svelte';
  import Copy from '../../ui/Copy.svelte';
  import Dialog from '../../ui/Dialog.svelte';

  let { close }: { close: () => void } = $props();

  let [password, code] = $state(['', '']);
  let key = $state.raw<TotpKey>();
  let recovery = $state.raw<string[]>();

  async function next() {
    if (key) recovery = (await changing(totp.confirm(code))).recoveryCodes;
    else key = await totp.begin(password);
  }

  const modules = (rows: string[]) =>
    rows.flatMap((row, y) => [...row].map((dark, x) => (dark === '1' ? `M${x} ${y}h1v1h-1z` : ''))).join('');
  const save = () => download(`banyan-${session.nodeName}-recovery-codes.txt`, `${recovery?.join('\n')}\n`);
</script>

<Dialog
  help="form/totp"
  title={recovery ? 'Save your recovery codes' : 'Set up two-factor authentication'}
  submit={key ? 'Turn on' : 'Next'}
  onsubmit={recovery ? undefined : next}
  {close}
>
  {#if recovery}
    <p class="soft">
      Two-factor authentication is on. If you lose your device, each of these codes replaces it once. They are not shown
      again.
    </p>
    <ul class="mono" aria-label="Recovery codes">
      {#each recovery as one (one)}<li>{one}</li>{/each}
    </ul>
    <div><button type="button" class="button" onclick={save}>Download</button></div>
  {:else if key}
    <p class="soft">Scan this with an authenticator app, or type the key into it.</p>
    <svg viewBox="0 0 {key.qrRows.length} {key.qrRows.length}" role="img" aria-label="QR code">
      <path d={modules(key.qrRows)} />
    </svg>
    <Copy text={key.secret} label="key" />
    <label class="field">
      <span>Code from the app</span><input
        class="input mono"
        required
        inputmode="numeric"
        autocomplete="one-time-code"
        bind:value={code}
        {@attach (input) => input.focus()}
      />
    </label>
    <p class="hint">Your other sessions will end. API tokens stay valid.</p>
  {:else}
    <p class="soft">Signing in will take a code from an app on your phone as well as your password.</p>
    <label class="field">
      <span>Password</span><input
        class="input"
        type="password"
        required
        autocomplete="current-password"
        bind:value={password}
      />
    </label>
  {/if}
</Dialog>

<style>
  /* Black on white in every theme: not all scanners read an inverted code. */
  svg {
    align-self: center;
    width: 196px;
    border-radius: var(--radius);
    background: #fff;
    fill: #000;
    shape-rendering: crispEdges;
  }
  ul {
    display: grid;
    grid-template-columns: 1fr 1fr;
    gap: 8px;
    margin: 0;
    padding: 16px;
    border: 1px solid var(--line);
    border-radius: var(--radius);
    background: var(--sunken);
    list-style: none;
    text-align: center;
  }
</style>
