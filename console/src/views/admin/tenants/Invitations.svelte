<!-- The reusable invitations of a tenant. -->
<script lang="ts">
  import { PagedContexts } from '../../../api/paged.svelte';
  import type { Action } from '../../../api/resource.svelte';
  import { find, remove } from '../../../api/tree';
  import { title } from '../../../format/paths';

  let { home, action }: { home: string; action: Action } = $props();

  const invitations = new PagedContexts(
    (query, signal) => find({ path: home, kind: 'tenant-invitation', ...query }, signal),
    2000,
  );
  const textOf = (path: string, name: string) => String(invitations.get(path, name)?.value ?? '?');
</script>

{#each invitations.page.value?.children ?? [] as invitation (invitation.path)}
  <p class="row">
    <span>
      The invitation <bdi>{title(invitation)}</bdi> is {textOf(invitation.path, 'validity')}.
      {textOf(invitation.path, 'used')} of {textOf(invitation.path, 'uses')} probes have joined with it.
    </span>
    <button type="button" class="button compact" onclick={() => action.run(() => remove(invitation.path))}>
      Revoke
    </button>
  </p>
{/each}
