import { route } from '../state/route.svelte';

export function enterWall(): void {
  route.go(route.to('situation', { wall: '1', show: route.view === 'situation' ? route.params.show : undefined }));
  document.documentElement.requestFullscreen?.().catch(() => {}); // it also works in a window
}

/** Keeps the screen on until the returned function is called, which also leaves full screen. */
export function holdWall(): () => void {
  const lock = navigator.wakeLock?.request().catch(() => undefined);
  return () => {
    void lock?.then((held) => held?.release());
    if (document.fullscreenElement) void document.exitFullscreen();
  };
}
