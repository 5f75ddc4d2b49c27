<script lang="ts">
  import { changing } from '../../api/resource.svelte';
  import { totp } from '../../api/signin';
  import { toast } from '../../state/overlays.svelte';
  import Dialog from '../../ui/Dialog.svelte';

  let { close }: { close: () => void } = $props();

  let [password, code] = $state(['', '']);

  async function turnOff() {
    await changing(totp.remove(password, code));
    toast('Two-factor authentication is off');
    close();
  }
</script>

<Dialog help="form/totp" title="Turn off two-factor authentication" submit="Turn off" danger onsubmit={turnOff} {close}>
  <label class="field">
    <span>Password</span><input
      class="input"
      type="password"
      required
      autocomplete="current-password"
      bind:value={password}
    />
  </label>
  <label class="field">
    <span>One-time code or recovery code</span><input
      class="input mono"
      required
      autocomplete="one-time-code"
      bind:value={code}
    />
  </label>
  <p class="hint">To move to a new device or get new recovery codes, turn it off and set it up again.</p>
</Dialog>
