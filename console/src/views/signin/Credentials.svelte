<!-- The rows of "Your account" about the password and the second factor. -->
<script lang="ts">
  import { Resource } from '../../api/resource.svelte';
  import { totp } from '../../api/signin';
  import { plural } from '../../format/words';
  import { openDialog } from '../../state/overlays.svelte';
  import Failure from '../../ui/Failure.svelte';
  import PasswordDialog from '../admin/PasswordDialog.svelte';
  import TotpOffDialog from './TotpOffDialog.svelte';
  import TotpOnDialog from './TotpOnDialog.svelte';

  const factor = new Resource(totp.state);
</script>

{#if factor.value?.provider}
  <dt>Sign-in</dt>
  <dd>Through {factor.value.provider}, which manages your password and second factor</dd>
{:else}
  <dt>Password</dt>
  <dd><button class="button" onclick={() => openDialog(PasswordDialog, {})}>Change password</button></dd>
  <dt>Two-factor</dt>
  <dd class="row wrapping">
    {#if factor.value?.enabled}
      <button class="button" onclick={() => openDialog(TotpOffDialog, {})}>Turn off</button>
      <span class="muted">On, with {plural(factor.value.recoveryCodesLeft ?? 0, 'recovery code')} left</span>
    {:else if factor.value}
      <button class="button" onclick={() => openDialog(TotpOnDialog, {})}>Set up authenticator app</button>
    {/if}
    <Failure problem={factor.problem} />
  </dd>
{/if}
