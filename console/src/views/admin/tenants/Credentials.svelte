<script lang="ts" module>
  import { byName, call } from '../../../api/tree';

  export interface Login {
    user: string;
    password: string;
  }

  /** Calls a function of a tenant's users that generates a password. */
  export async function generate(tenant: string, action: string, texts: Record<string, string>): Promise<Login> {
    const { user, password } = byName((await call(`${tenant}/users:${action}`, { texts })).results);
    return { user: String(user), password: String(password) };
  }
</script>

<script lang="ts">
  import Copy from '../../../ui/Copy.svelte';

  let { login }: { login: Login } = $props();
</script>

<div class="field">
  <span>Password of {login.user}</span><Copy label="password" text={login.password} />
  <p class="hint">It is not shown again. They sign in at {location.origin}{location.pathname}.</p>
</div>
