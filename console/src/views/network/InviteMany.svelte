<!-- Creates one invitation for many probes. -->
<script lang="ts">
  import { byName, call } from '../../api/tree';
  import { plural } from '../../format/words';
  import Copy from '../../ui/Copy.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import Time from '../../ui/Time.svelte';

  let { close }: { close: () => void } = $props();

  const COMMAND =
    'banyan bootstrap --dir /var/lib/banyan --token-file token --password-file password --right configure --secrets --accept-fleet';

  let name = $state('');
  let uses = $state(100);
  let days = $state(90);
  let mount = $state('/sites/{name}');
  let addresses = $state('');
  let tags = $state('');
  let automatic = $state(false);
  let invitation = $state.raw<{ token: string; expires: string; state: string }>();

  async function invite() {
    const { results } = await call('/links:invite_many', {
      texts: {
        name,
        mount,
        uses: String(uses),
        expires: `${days * 24}h`,
        auto_approve: String(automatic),
        tags: tags.trim().replace(/\s*,\s*/g, '\n'),
        ...(addresses ? { addresses } : {}),
      },
    });
    const made = byName(results) as typeof invitation;
    if (made?.state !== 'open') throw new Error(`The invitation ${name} has ended. Choose another name.`);
    invitation = made;
  }
</script>

<Dialog
  help="form/many-probes"
  title="Invite many probes"
  submit="Create invitation"
  onsubmit={invitation ? undefined : invite}
  disabled={!name}
  wide={Boolean(invitation)}
  {close}
>
  {#if invitation}
    <div class="field">
      <span>Put this token into your image</span>
      <Copy label="token" text={invitation.token} />
      <p class="hint">It admits up to {plural(uses, 'probe')}, and expires <Time at={invitation.expires} />.</p>
    </div>
    <div class="field">
      <span>Have each probe run this at boot</span>
      <Copy label="probe command" text={COMMAND} />
      <p class="hint">Do not run it while you build the image: each probe must make its own identity.</p>
    </div>
  {:else}
    <label class="field">
      <span>Name</span><input class="input" required placeholder="e.g. shops" bind:value={name} />
    </label>
    <div class="columns">
      <label class="field">
        <span>Number of probes</span><input
          class="input"
          type="number"
          required
          min="1"
          max="10000"
          bind:value={uses}
        />
      </label>
      <label class="field">
        <span>Days valid</span><input class="input" type="number" required min="1" max="730" bind:value={days} />
      </label>
    </div>
    <label class="field"><span>Mount at</span><input class="input mono" required bind:value={mount} /></label>
    <label class="field">
      <span>Address that the probes connect to</span>
      <input class="input mono" placeholder="e.g. hq.example.org:7443" bind:value={addresses} />
      <span class="hint">Leave it empty to use this node’s own names and its port for links.</span>
    </label>
    <label class="field">
      <span>Tags of the sites</span><input
        class="input mono"
        placeholder="e.g. role=shop, env=prod"
        bind:value={tags}
      />
    </label>
    <div class="field">
      <label class="row"><input type="checkbox" bind:checked={automatic} />Mount probes without approval</label>
      <p class="hint">Anyone with the token can then add a site. It gets no secrets until you approve it.</p>
    </div>
  {/if}
</Dialog>
