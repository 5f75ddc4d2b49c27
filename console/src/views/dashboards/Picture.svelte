<!-- A site plan, scaled to fit its container. It is drawn on a canvas, because the
     Content-Security-Policy allows no data: or blob: images. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import { Resource } from '../../api/resource.svelte';
  import { describe } from '../../api/tree';
  import Loaded from '../../ui/Loaded.svelte';

  /** `image` is a file in base64, which is shown in place of the one stored at `path`. */
  let { path, image, children: pins }: { path: string; image?: string; children: Snippet } = $props();

  const picture = new Resource(async (signal) => {
    const file = image ?? (await describe(path, signal)).settings.find((s) => s.name === 'image')?.value;
    if (typeof file !== 'string' || !file) throw new Error(`${path} holds no image`);
    return createImageBitmap(new Blob([Uint8Array.from(atob(file), (c) => c.charCodeAt(0))]));
  });
</script>

<Loaded from={picture}>
  {#snippet children(bitmap)}
    <div class="frame">
      <div class="sheet" style:--ratio={bitmap.width / bitmap.height}>
        <canvas
          {@attach (canvas) => {
            [canvas.width, canvas.height] = [bitmap.width, bitmap.height];
            canvas.getContext('2d')?.drawImage(bitmap, 0, 0);
          }}
        ></canvas>
        {@render pins()}
      </div>
    </div>
  {/snippet}
</Loaded>

<style>
  .frame {
    display: grid;
    flex: 1;
    place-items: center;
    padding-bottom: 8px;
  }
  .sheet {
    position: relative;
    width: min(100cqw - 24px, (100cqh - 12px) * var(--ratio));
  }
  canvas {
    display: block;
    width: 100%;
    border-radius: 4px;
  }
</style>
