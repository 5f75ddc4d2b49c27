<!-- Deletes a range of one variable's history, at its owner. -->
<script lang="ts">
  import { api } from '../api/http';
  import { fromHome } from '../format/home';
  import { exact } from '../format/time';
  import Confirm from '../ui/Confirm.svelte';
  import { iso, type Range } from './period';

  let { address, range, done, close }: { address: string; range: Range; done: () => void; close: () => void } =
    $props();

  const run = () =>
    api('DELETE', '/history/{address}', {
      at: address,
      query: { from: iso(range.from), until: iso(range.until) },
    }).then(done);
</script>

<Confirm
  title="Delete this range?"
  text="The values of {fromHome(address)} from {exact(range.from)} until {exact(
    range.until,
  )} become a gap. This cannot be undone."
  submit="Delete"
  {run}
  {close}
/>
