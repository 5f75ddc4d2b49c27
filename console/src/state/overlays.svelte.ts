// Dialogs and toasts, which any part of the page may open.
import type { Component } from 'svelte';
import { asProblem } from '../api/http';

interface Closable {
  close: () => void;
}

interface OpenDialog {
  component: Component<Closable>;
  props: Closable;
}

export interface ToastAction {
  label: string;
  run: () => unknown;
}

interface Toast {
  text: string;
  failed: boolean;
  action?: Promise<ToastAction | undefined>;
}

class Overlays {
  dialogs = $state.raw<OpenDialog[]>([]);
  toasts = $state.raw<Toast[]>([]);
}

export const overlays = new Overlays();

export function openDialog<P extends Closable>(component: Component<P>, props: Omit<P, 'close'>): void {
  const close = () => (overlays.dialogs = overlays.dialogs.filter((d) => d !== dialog));
  const dialog = { component, props: { ...props, close } } as unknown as OpenDialog;
  overlays.dialogs = [...overlays.dialogs, dialog];
}

/** Opens a dialog once its `import()` has arrived. This keeps seldom used dialogs out of the first page. */
export function loadDialog<P extends Closable>(
  loading: Promise<{ default: Component<P> }>,
  props: Omit<P, 'close'>,
): void {
  loading.then((loaded) => openDialog(loaded.default, props), toastFailure);
}

export function dismiss(toast: Toast): void {
  overlays.toasts = overlays.toasts.filter((t) => t !== toast);
}

/** Confirms that something was done. With an action, whose button appears once it is known, it stays longer. */
export function toast(text: string, action?: Toast['action']): void {
  const shown = { text, failed: false, action };
  overlays.toasts = [...overlays.toasts.slice(-3), shown];
  setTimeout(() => dismiss(shown), action ? 12_000 : 4000);
}

/** Reports a failure. It stays until it is dismissed. */
export function toastFailure(error: unknown): void {
  const { message, remedy } = asProblem(error);
  overlays.toasts = [...overlays.toasts.slice(-3), { text: remedy ? `${message} (${remedy})` : message, failed: true }];
}
