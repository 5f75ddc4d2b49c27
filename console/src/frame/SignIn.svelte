<script lang="ts">
  import { Action } from '../api/resource.svelte';
  import { capital } from '../format/words';
  import { session } from '../state/session.svelte';
  import Failure from '../ui/Failure.svelte';
  import Icon from '../ui/Icon.svelte';
  import logo from './logo.svg';

  const action = new Action();
  let name = $state('');
  let password = $state('');

  function submit(event: SubmitEvent) {
    event.preventDefault();
    void action.run(() => session.signIn(name.trim(), password));
  }
</script>

<svelte:head><title>Sign in · {session.nodeName || 'banyan'}</title></svelte:head>

<main>
  <form class="card stack" onsubmit={submit}>
    <img src={logo} alt="banyan" width="40" height="40" />
    <div>
      <h1>Sign in{session.nodeName ? ` to ${session.nodeName}` : ''}</h1>
      <p class="muted">banyan monitoring and control</p>
    </div>
    {#if session.notice && !action.problem}<p class="notice" data-tone="warning" role="alert">
        <Icon name="info" />{capital(session.notice)}
      </p>{/if}
    <label class="field">
      <span>User name</span><input
        class="input"
        required
        autocomplete="username"
        autocapitalize="off"
        spellcheck="false"
        bind:value={name}
        {@attach (input) => input.focus()}
      />
    </label>
    <label class="field">
      <span>Password</span><input
        class="input"
        type="password"
        required
        autocomplete="current-password"
        bind:value={password}
      />
    </label>
    <Failure problem={action.problem} />
    <button class="button primary" disabled={action.busy}>Sign in</button>
  </form>
  <p class="hint">First time here? <code>banyan init</code> printed the password of <code>admin</code>.</p>
</main>

<style>
  main {
    display: grid;
    place-content: center;
    justify-items: center;
    gap: 16px;
    min-height: 100%;
    padding: 16px 16px 12vh;
    background: radial-gradient(var(--line) 1px, transparent 1px) 0 0 / 24px 24px;
  }
  form {
    width: min(380px, 100vw - 32px);
    padding: 32px;
    border-radius: 14px;
    box-shadow: var(--shadow);
  }
  h1 {
    font-size: 20px;
    line-height: 28px;
  }
  .input,
  .button {
    height: 38px;
  }
  .button {
    margin-top: 8px;
  }
</style>
