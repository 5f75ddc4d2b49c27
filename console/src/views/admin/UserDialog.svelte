<script lang="ts">
  import { Resource } from '../../api/resource.svelte';
  import { create } from '../../api/tree';
  import { slug } from '../../format/paths';
  import { RULE_COLUMNS, stored } from '../../forms/draft';
  import Choice from '../../forms/Choice.svelte';
  import { deviceFolders } from '../../forms/paths';
  import SitePicker from '../../forms/SitePicker.svelte';
  import Copy from '../../ui/Copy.svelte';
  import Dialog from '../../ui/Dialog.svelte';

  let { done, close }: { done?: (path: string) => void; close: () => void } = $props();

  const LEVELS = {
    view: ['Viewer', 'Sees values, events and alerts.'],
    operate: ['Operator', 'Also handles alerts and sends commands.'],
    configure: ['Engineer', 'Also adds devices and defines alerts.'],
    administer: ['Administrator', 'Also manages users, links and backups.'],
    '': ['By roles', 'Has the rights of existing roles only.'],
  };
  /** The parts of this node's own tree that an operator of one site needs. */
  const SHARED = ['/dashboards/**', '/rotas/**', '/procedures/**'];
  const ALPHABET = 'abcdefghijkmnpqrstuvwxyz23456789'; // 32 characters, so each byte maps evenly
  const password = [...crypto.getRandomValues(new Uint8Array(20))]
    .map((byte) => ALPHABET[byte % 32])
    .join('')
    .replace(/(.{5})(?!$)/g, '$1-');

  const folders = new Resource((signal) => deviceFolders('/', signal));

  let label = $state('');
  let typedName = $state<string>();
  let right = $state('operate');
  let site = $state('/');
  let roles = $state('');
  let email = $state('');
  let shared = $state(true);
  let related = $state(true);
  const relatedAdds = $derived(site !== '/' || right === 'operate');
  let created = $state(false);
  const name = $derived(typedName ?? slug(label.trim().split(' ')[0] ?? ''));

  async function add() {
    const rows = right ? [[site === '/' ? '/**' : `${site}/**`, right, related && relatedAdds]] : [];
    if (right && shared && site !== '/') rows.push(...SHARED.map((pattern) => [pattern, 'view', false]));
    const rules = stored({ columns: RULE_COLUMNS, rows });
    await create(`/users/${name}`, 'user', label, {
      values: { password, rules, roles: right ? '' : roles, ...(email && { email }) },
      texts: {},
    });
    created = true;
    done?.(`/users/${name}`);
  }
</script>

<Dialog
  help="kind/user"
  title={created ? `${label || name} can sign in now` : 'Add user'}
  submit="Add user"
  onsubmit={created ? undefined : add}
  {close}
>
  {#if created}
    <dl class="facts">
      <dt>Address</dt>
      <dd>{location.origin}{location.pathname}</dd>
      <dt>User name</dt>
      <dd>{name}</dd>
    </dl>
    <div class="field">
      <span>First password</span><Copy label="password" text={password} />
      <p class="hint">It is not shown again. They can change it under “Your account”.</p>
    </div>
  {:else}
    <div class="columns">
      <label class="field"><span>Full name</span><input class="input" bind:value={label} /></label>
      <label class="field">
        <span>User name</span><input
          class="input mono"
          required
          autocapitalize="off"
          value={name}
          oninput={(e) => (typedName = e.currentTarget.value)}
        />
      </label>
    </div>
    <label class="field">
      <span>Mail address <span class="hint">for alerts while on call</span></span><input
        class="input"
        type="email"
        bind:value={email}
      />
    </label>
    <div class="field" role="radiogroup" aria-labelledby="user-level">
      <span id="user-level">Access</span>
      {#each Object.entries(LEVELS) as [value, [title, hint]] (value)}
        <label class="choice">
          <input type="radio" name="level" {value} bind:group={right} /><span>
            <strong>{title}</strong> <span class="muted">{hint}</span>
          </span>
        </label>
      {/each}
    </div>
    {#if right}<SitePicker bind:site label="Where" root="Everywhere" folders={folders.value} />
      {#if relatedAdds}<label class="choice">
          <input type="checkbox" bind:checked={related} /><span>Include related alerts, checks and maintenance</span>
        </label>{/if}
      {#if site !== '/'}<label class="choice">
          <input type="checkbox" bind:checked={shared} /><span>
            Let them see the dashboards, rotas and procedures of this node <span class="hint">
              They see the names in these, but no values of other sites.
            </span>
          </span>
        </label>{/if}
    {:else}<div class="field">
        <label for="user-roles">Roles</label><Choice
          control={{ setting: 'roles', kinds: ['role'], syntax: 'name', list: true }}
          kind="user"
          site="/"
          value={roles}
          optional={false}
          attributes={{ id: 'user-roles', required: true }}
          onchange={(text) => (roles = text)}
        />
      </div>{/if}
  {/if}
</Dialog>

<style>
  .choice {
    padding-block: 6px;
  }
</style>
