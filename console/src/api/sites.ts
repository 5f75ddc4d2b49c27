// Retiring a site, and handing a device over to another.
import { api } from './http';
import { changing } from './resource.svelte';
import type { Handover, Retirement } from './types';

export const retire = (body: Retirement) => changing(api('POST', '/retirements', { body }));

export const previewRetirement = (body: Retirement, signal: AbortSignal) =>
  api('POST', '/retirements', { body: { ...body, dry_run: true }, signal });

export const handOver = (body: Handover) => changing(api('POST', '/handovers', { body }));

export const previewHandover = (body: Handover, signal: AbortSignal) =>
  api('POST', '/handovers', { body: { ...body, dry_run: true }, signal });
