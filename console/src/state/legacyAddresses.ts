// Addresses of earlier releases, which people have bookmarked. They had sections within three views.
import type { Params } from './route.svelte';

/** The sections whose view has another name. Any other section is the view of its own name. */
const RENAMED = new Map([
  ['admin/', 'devices'],
  ['admin/alerts', 'definitions'],
  ['admin/rotas', 'oncall'],
  ['network/nodes', 'network'],
  ['network/map', 'cables'],
  ['fleet/nodes', 'fleet'],
]);

/** The view and the parameters that an earlier address now has, or undefined if it is current. */
export function replacementOf(view: string, params: Params): [string, Params] | undefined {
  const { section = '', ...others } = params;
  if (view === 'admin' || (section && ['network', 'fleet'].includes(view))) {
    const renamed = RENAMED.get(`${view}/${section}`) ?? section;
    const allSites = renamed === 'devices' && others.site === '/';
    return [renamed, allSites ? { ...others, site: undefined } : others];
  }
  if (view === 'devices' && params.tab === 'removed') return ['removed', { site: params.site }];
  if (view === 'alerts' && ['closed', 'summary'].includes(params.show ?? '')) return ['alert-history', params];
}
