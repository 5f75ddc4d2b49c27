<!-- All that a user gets while the node requires TOTP and they have none. -->
<script lang="ts">
  import { Action } from '../api/resource.svelte';
  import { session } from '../state/session.svelte';
  import Failure from '../ui/Failure.svelte';
  import TotpOnDialog from '../views/signin/TotpOnDialog.svelte';
  import logo from './logo.svg';

  const action = new Action();
  let open = $state(false);

  function close() {
    open = false;
    void action.run(() => session.load());
  }
</script>

<svelte:head><title>Two-factor authentication · {session.nodeName}</title></svelte:head>

<main>
  <div class="card stack">
    <img src={logo} alt="banyan" width="40" height="40" />
    <div>
      <h1>Add a second factor</h1>
      <p class="muted">{session.nodeName} requires a code from an authenticator app as well as your password.</p>
    </div>
    <Failure problem={action.problem} />
    <button class="button primary" onclick={() => (open = true)}>Set up authenticator app</button>
    <button class="button quiet" onclick={() => action.run(() => session.signOut())}>Sign out</button>
  </div>
</main>
{#if open}<TotpOnDialog {close} />{/if}

<style>
  main {
    display: grid;
    place-content: center;
    min-height: 100%;
    padding: 16px 16px 12vh;
  }
  .card {
    width: min(380px, 100vw - 32px);
    padding: 32px;
    border-radius: 14px;
    box-shadow: var(--shadow);
  }
  h1 {
    font-size: 20px;
    line-height: 28px;
  }
  .button {
    height: 38px;
  }
</style>
