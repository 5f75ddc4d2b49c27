<script lang="ts">
  import { api } from '../../api/http';
  import { toast } from '../../state/overlays.svelte';
  import Dialog from '../../ui/Dialog.svelte';

  let { close }: { close: () => void } = $props();

  let [current, password, repeated] = $state(['', '', '']);

  async function save() {
    if (password !== repeated) throw new Error('The two new passwords differ');
    await api('PUT', '/session/password', { body: { current, password } });
    toast('Password changed');
    close();
  }
</script>

<Dialog help="form/password" title="Change your password" submit="Change password" onsubmit={save} {close}>
  <label class="field">
    <span>Current password</span><input
      class="input"
      type="password"
      required
      autocomplete="current-password"
      bind:value={current}
    />
  </label>
  <label class="field">
    <span>New password</span><input
      class="input"
      type="password"
      required
      minlength="10"
      autocomplete="new-password"
      bind:value={password}
    />
  </label>
  <label class="field">
    <span>Repeat new password</span><input
      class="input"
      type="password"
      required
      autocomplete="new-password"
      bind:value={repeated}
    />
  </label>
  <p class="hint">At least 10 characters. Your other sessions will end.</p>
</Dialog>
