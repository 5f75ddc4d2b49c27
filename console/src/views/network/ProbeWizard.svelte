<!-- Adds a probe: invites it, shows the commands for its machine, and watches it arrive. -->
<script lang="ts">
  import { Readings } from '../../api/readings.svelte';
  import { byName, call } from '../../api/tree';
  import { slug } from '../../format/paths';
  import { plural } from '../../format/words';
  import { route } from '../../state/route.svelte';
  import { session } from '../../state/session.svelte';
  import Copy from '../../ui/Copy.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import Icon from '../../ui/Icon.svelte';
  import Time from '../../ui/Time.svelte';
  import { addDevice } from '../admin/sections';

  let { close }: { close: () => void } = $props();

  const RIGHTS = {
    view: ['Watch', 'See its values, events and alerts.'],
    operate: ['Operate', 'Also acknowledge alerts and send commands.'],
    configure: ['Configure', 'Also add devices and change their settings.'],
    administer: ['Administer', 'Also run health checks and change its node settings.'],
  };

  let typed = $state('');
  let typedMount = $state<string>();
  let addresses = $state('');
  let right = $state('configure');
  let secrets = $state(true);
  let invitation = $state<{ token: string; expires: string }>();

  const name = $derived(slug(typed));
  const mount = $derived(typedMount ?? `/sites/${name}`);
  const configures = $derived(right === 'configure' || right === 'administer');
  const readings = new Readings(() => (invitation ? [`/links/${name}`, `/mounts/${name}`] : []));
  const link = (variable: string) => String(readings.get(`/links/${name}`, variable)?.value ?? '');
  const mounted = $derived(Number(readings.get(`/mounts/${name}`, 'contexts')?.value ?? 0));
  const steps = $derived([
    { done: link('peer') !== '', text: 'Invitation redeemed', waiting: 'Waiting for the probe to join…' },
    { done: link('state') === 'up', text: 'Encrypted link is up', waiting: link('detail') || 'Connecting…' },
    {
      done: link('state') === 'up' && mounted > 0,
      text: `${plural(mounted, 'context')} mounted at ${mount}`,
      waiting: 'Receiving its tree…',
    },
  ]);
  const current = $derived(steps.findIndex((step) => !step.done));

  async function invite() {
    const { results } = await call('/links:invite', {
      texts: { name, role: 'consumer', mount, expires: '1h', ...(addresses ? { addresses } : {}) },
    });
    invitation = byName(results) as { token: string; expires: string };
  }
</script>

<Dialog
  title={invitation ? `Connect ${name}` : 'Add a probe'}
  submit="Create invitation"
  onsubmit={invitation ? undefined : invite}
  disabled={!name}
  wide={Boolean(invitation)}
  {close}
>
  {#if !invitation}
    <p class="soft">
      A probe is a node at another site. It connects out to {session.nodeName}, so its firewall needs no open port, and
      it keeps working while the link is down.
    </p>
    <div class="columns">
      <label class="field">
        <span>Name</span><input class="input" required placeholder="e.g. bremen" bind:value={typed} />
      </label>
      <label class="field">
        <span>Mount at</span><input
          class="input mono"
          required
          value={mount}
          oninput={(e) => (typedMount = e.currentTarget.value)}
        />
      </label>
    </div>
    <div class="field" role="radiogroup" aria-labelledby="probe-right">
      <span id="probe-right">What {session.nodeName} may do there</span>
      {#each Object.entries(RIGHTS) as [value, [label, hint]] (value)}
        <label class="choice">
          <input type="radio" name="right" {value} bind:group={right} /><span>
            <strong>{label}</strong> <span class="muted">{hint}</span>
          </span>
        </label>
      {/each}
    </div>
    {#if configures}
      <div class="field">
        <label class="row"><input type="checkbox" bind:checked={secrets} />Set device credentials from here</label>
        <p class="hint">Passwords and SNMP communities can be written, never read.</p>
      </div>
    {/if}
    <details>
      <summary>This node is behind a router or a load balancer</summary>
      <label class="field">
        <span>Address that the probe connects to</span><input
          class="input mono"
          placeholder="e.g. hq.example.org:7443"
          bind:value={addresses}
        />
      </label>
    </details>
  {:else}
    <div class="field">
      <span>1. Start a node on the probe’s machine, unless one is running</span>
      <Copy
        label="setup commands"
        text={`banyan init --dir ${name} --name ${name} > password.txt\nbanyan serve --dir ${name} & sleep 2\nbanyan login 127.0.0.1:8443 --ca ${name}/ca.pem --name admin < password.txt`}
      />
    </div>
    <div class="field">
      <span>2. Join it to {session.nodeName}</span>
      <Copy
        label="join command"
        text="banyan join {invitation.token} --right {right}{configures && secrets ? ' --secrets' : ''}"
      />
      <p class="hint">The invitation works once and expires <Time at={invitation.expires} />. It is not shown again.</p>
    </div>
    <ol class="stack tight" aria-label="Progress" aria-live="polite">
      {#each steps as step, i (i)}
        <li class={['row', { muted: !step.done && i !== current }]}>
          <span class={['step', { done: step.done, busy: i === current }]}>
            {#if step.done}<Icon name="check" size={12} />{/if}
          </span>
          {step.done ? step.text : i === current ? step.waiting : ['', 'Establish the link', 'Mount its tree'][i]}
        </li>
      {/each}
    </ol>
  {/if}
  {#snippet footer()}
    {#if invitation && current < 0}
      <a class="button" href={route.to('tree', { path: mount })} onclick={close}>Show in Tree</a>
      {#if configures}<button
          type="button"
          class="button"
          onclick={() => {
            addDevice(mount);
            close();
          }}
        >
          Add a device there
        </button>{/if}
    {/if}
  {/snippet}
</Dialog>

<style>
  .choice {
    padding-block: 6px;
  }
  ol {
    padding: 16px;
    border: 1px solid var(--line);
    border-radius: var(--radius);
  }
  .step {
    display: grid;
    flex: none;
    place-items: center;
    width: 18px;
    height: 18px;
    border: 2px solid var(--line-strong);
    border-radius: 50%;
  }
  .done {
    border-color: transparent;
    background: var(--accent-solid);
    color: #fff;
  }
  .busy {
    border-top-color: var(--accent);
    animation: spin 1s linear infinite;
  }
  @keyframes spin {
    to {
      rotate: 1turn;
    }
  }
</style>
