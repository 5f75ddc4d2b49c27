// The current values that widgets show, each with what is wrong with it.
import { createContext, onDestroy } from 'svelte';
import { isParked } from '../../api/alerts';
import { asProblem } from '../../api/http';
import { live } from '../../api/live.svelte';
import { Readings } from '../../api/readings.svelte';
import { Resource } from '../../api/resource.svelte';
import { describe } from '../../api/tree';
import type { Context } from '../../api/types';
import { BACNET_OBJECT } from '../../device/layout';
import { within } from '../../format/paths';
import { parseDuration, SECOND } from '../../format/time';
import { isAbnormal, toneOf, type Tone } from '../../format/tones';
import { display, quantity } from '../../format/values';
import { capital, caption } from '../../format/words';
import { instant, leftOut, type Labels } from '../../history/prometheus';
import { confined } from '../../history/promql';
import { splitAddress } from '../../history/series';
import { shownAs } from '../../history/traffic';
import { alerts } from '../../state/alerts.svelte';
import { clock } from '../../state/clock.svelte';
import { labelOf } from '../../state/labels.svelte';
import { openDialog, overlays } from '../../state/overlays.svelte';
import { useSites } from '../../state/overview.svelte';
import { session } from '../../state/session.svelte';
import { limitTone, resolve, watchedBy, type Widget } from './model';

export interface Shown {
  labels: Labels;
  text: string;
  /** The value of a variable, unformatted. */
  raw?: string;
  number?: number;
  unit?: string;
  type?: string;
  /** A limit is reached, or an alert is active. A value that is old or bad has none. */
  alarm?: { tone: Tone; word: string };
  /** Why the value is not good, and since when. */
  doubt?: { tone: Tone; word: string; detail?: string; since?: string | number };
  /** The value is that of a BACnet object which is overridden. */
  override?: { tone: Tone; word: string };
  loading?: boolean;
}

const RANK: (Tone | undefined)[] = ['critical', 'error', 'warning'];
export const unknown = (word: string, detail?: string, since?: number | string) => ({
  tone: 'unknown' as const,
  word,
  detail,
  since,
});

/** A value is marked even if its alert is shelved or in maintenance, since the problem still exists. */
const raised = () => [...alerts.active, ...(alerts.value?.filter((a) => a.active && isParked(a)) ?? [])];

/** Whether a variable stands for its whole context, as the present value of a BACnet object does. */
const isPresentValue = (name?: string) => name === 'value' || name === 'text';

function alarmOf(number: number | undefined, widget: Widget, { path, __name__: name }: Labels): Shown['alarm'] {
  const concerns = (variable?: string) => (variable ? variable === name : isPresentValue(name));
  const alert = raised().find((a) => a.path === path && concerns(a.variable) && isAbnormal(toneOf(a.severity)));
  const tones = [limitTone(number, widget), alert && toneOf(alert.severity)];
  const tone = RANK.find((one) => tones.includes(one));
  return tone && { tone, word: capital(tone) };
}

/** The worst active alert of a symbol's context, except those on what other symbols have `claimed`. */
export function alarmIn({ path = '', __name__: name }: Labels, claimed: string[]) {
  const alert = raised().find(
    (a) =>
      within(a.path, path) &&
      isAbnormal(toneOf(a.severity)) &&
      ((a.path === path && a.variable === name) || !claimed.includes(`${a.path}:${a.variable}`)),
  );
  return alert && { tone: toneOf(alert.severity), word: capital(alert.severity), message: alert.message };
}

/** The variables of a whole dashboard, on one stream. */
export class Board {
  #root: () => string;
  #contexts: Resource<Map<string, Context | string>>;
  #readings: Readings;
  /** Closes the dialogs that it has opened. Undefined once the board is gone. */
  #closers: (() => void)[] | undefined = [];

  constructor(root: () => string, widgets: () => Widget[]) {
    this.#root = root;
    const resolved = (addresses: string[]) => [...new Set(addresses.map((a) => resolve(root(), a)))].sort();
    const watched = $derived(resolved(widgets().flatMap(watchedBy)));
    const paths = $derived([...new Set(watched.map((a) => splitAddress(a)[0]))].join(' '));
    // A watch ends as a whole if one of its addresses is gone, so only those that exist are watched.
    this.#contexts = new Resource(async (signal) => {
      const one = async (path: string) => {
        const context = await describe(path, signal).catch((error) => {
          const { kind, message } = asProblem(error);
          return ['not-found', 'denied'].includes(kind) ? message : Promise.reject(error);
        });
        return [path, context] as const;
      };
      return new Map(await Promise.all(paths.split(' ').filter(Boolean).map(one)));
    }, 15 * SECOND);
    const flags = $derived(watched.flatMap((address) => this.#overrideFlag(address) ?? []));
    this.#readings = new Readings(() =>
      [...new Set([...watched, ...flags])].filter((address) => this.#variable(address)),
    );
    $effect(() => {
      if (this.#readings.problem) this.#contexts.refresh();
    });
    onDestroy(() => {
      for (const close of this.#closers ?? []) close();
      this.#closers = undefined;
    });
  }

  /** Opens a command's dialog, which ends with the board: it must not outlive a switch to another pump. */
  open: typeof openDialog = (component, props) => {
    if (!this.#closers) return;
    openDialog(component, props);
    const dialog = overlays.dialogs.at(-1);
    if (dialog) this.#closers.push(dialog.props.close);
  };

  /** Why the user cannot command a target, or nothing. */
  locked(stored: string): string {
    const [path, name] = splitAddress(resolve(this.root, stored));
    const context = this.context(path);
    const target = [...(context?.functions ?? []), ...(context?.variables.filter((v) => v.writable) ?? [])].find(
      (one) => one.name === name,
    );
    if (!target) return context === undefined ? 'Loading…' : 'Not found';
    return session.can(path, target.right ?? 'operate') ? '' : `Needs ${target.right ?? 'operate'}`;
  }

  /** The present value of a command's target, if that is a variable. */
  setpoint(stored: string): Shown | undefined {
    return this.#variable(resolve(this.root, stored)) && this.shown(stored, { type: 'command' });
  }

  get root(): string {
    return this.#root();
  }

  /** Undefined while it is loading, null if it is gone or hidden. */
  context(path: string): Context | null | undefined {
    const found = this.#contexts.value?.get(path);
    return typeof found === 'string' ? null : found;
  }

  #variable(address: string) {
    const [path, name] = splitAddress(address);
    return this.context(path)?.variables.find((variable) => variable.name === name);
  }

  /** The address of the variable that says whether this one is overridden. */
  #overrideFlag(address: string): string | undefined {
    const [path, name] = splitAddress(address);
    return isPresentValue(name) && this.context(path)?.kind === BACNET_OBJECT ? `${path}:overridden` : undefined;
  }

  #override(address: string): Shown['override'] {
    const flag = this.#overrideFlag(address);
    const reading = flag ? this.#readings.get(...splitAddress(flag)) : undefined;
    if (!reading?.value) return undefined;

    const current = reading.quality === 'good' && !live.lostSince;
    return current ? { tone: 'warning', word: 'Overridden' } : unknown('Was overridden');
  }

  /** The value of a variable, given its address as the dashboard stores it. */
  shown(stored: string, widget: Widget): Shown {
    const address = resolve(this.root, stored);
    const [path, name] = splitAddress(address);
    const labels = { path, __name__: name };
    const reading = this.#readings.get(path, name);
    if (this.context(path) !== undefined && !this.#variable(address))
      return { labels, text: '–', doubt: unknown('Not found', `${address} does not exist, or you may not see it`) };
    if (!reading) {
      const problem = this.#contexts.problem ?? this.#readings.problem;
      return { labels, text: '–', doubt: problem && unknown('No value', problem.message), loading: !problem };
    }
    const { value, type, quality, reason } = reading;
    const unit = type === 'duration' ? 's' : reading.unit;
    const numeric = value !== null && ['int64', 'float64', 'bool'].includes(type) ? Number(value) : undefined;
    const number = value !== null && type === 'duration' ? parseDuration(String(value)) / SECOND : numeric;
    const override = this.#override(address);
    const scaled = shownAs(name, value, reading.unit);
    const shown = {
      labels,
      text: display(scaled.value, type, scaled.unit),
      number,
      unit,
      type,
      raw: String(value),
      override,
    };
    if (quality === 'good' && live.lostSince)
      return { ...shown, doubt: unknown('Disconnected', undefined, live.lostSince) };
    if (quality === 'good' && Number.isNaN(number)) return { ...shown, doubt: unknown('Not a number') };
    if (quality === 'good') return { ...shown, alarm: alarmOf(number, widget, labels) };
    const since = reading.since ?? reading.time;
    return { ...shown, doubt: { tone: toneOf(quality), word: caption(reason ?? quality), since } };
  }
}

export const [useBoard, provideBoard] = createContext<Board>();

/** A query's answer that is older than this is no longer shown as current. */
const OUTDATED = 40 * SECOND;

const NOTHING = unknown('No value', 'The query found no good value');

/** The values of one widget: those of its variables, or the result of its query. */
export class Values {
  #board = useBoard();
  #sites = useSites();
  #widget: () => Widget;
  #answer: Resource<(Awaited<ReturnType<typeof instant>> & { time: number; absent: Labels[] }) | null>;

  constructor(widget: () => Widget) {
    this.#widget = widget;
    const query = $derived(this.query);
    this.#answer = new Resource(async (signal) => {
      const time = clock.read();
      if (!query) return null;
      const [answer, absent] = await Promise.all([instant(query, signal), leftOut(query, signal)]);
      return { ...answer, absent, time };
    }, 5 * SECOND);
  }

  /** The widget's query in this node's terms. */
  get query(): string {
    const { query } = this.#widget();
    return query ? confined(query, this.#board.root) : '';
  }

  /** Why the whole result of the query is in doubt. */
  get doubt(): Shown['doubt'] {
    const { value, problem } = this.#answer;
    if (problem) return unknown(value ? 'Out of date' : 'Query failed', problem.message, value?.time);
    if (value && (live.lostSince || clock.now - value.time > OUTDATED))
      return unknown('Out of date', undefined, value.time);
    // The node warns of devices without a good value by their paths; below they get their labels.
    const warnings = value?.warnings.filter((text) => !value.absent.length || !text.startsWith('left out: '));
    if (warnings?.length) return unknown('Incomplete', this.#sites.labelled(warnings.join('\n')));
    if (value?.absent.length) {
      const paths = [...new Set(value.absent.map((labels) => labels.path ?? ''))];
      const more = paths.length > 3 ? ` and ${paths.length - 3} more` : '';
      const detail = `No good value from ${paths.slice(0, 3).map(labelOf).join(', ')}${more}`;
      return unknown(value.rows.length ? 'Incomplete' : 'No value', detail);
    }
    return value?.rows.length === 0 ? NOTHING : undefined;
  }

  /** Which inputs have no good value now. An empty result is not in doubt: a filter may match nothing. */
  get missing(): Shown['doubt'] {
    if (this.query) return this.doubt === NOTHING ? undefined : this.doubt;
    const doubtful = this.all.filter((one) => one.doubt);
    const names = [...new Set(doubtful.map((one) => labelOf(one.labels.path ?? '')))];
    const first = doubtful[0]?.doubt;
    return first && { ...first, detail: `No good value from ${names.join(', ')}` };
  }

  /** A range such as last_over_time(x[1h]) still has a row for a device that has stopped answering. */
  #silent({ path }: Labels): Shown['doubt'] {
    const since = path && this.#sites.of(path)?.stale;
    if (since) return unknown('Stale', undefined, since);
    return this.#answer.value?.absent.some((one) => one.path === path) ? unknown('Stale') : undefined;
  }

  get all(): Shown[] {
    const widget = this.#widget();
    if (!widget.query) return (widget.variables ?? []).map((address) => this.#board.shown(address, widget));
    const { unit } = widget;
    const doubt = this.doubt;
    return (this.#answer.value?.rows ?? []).map(({ labels, value }) => {
      const shown = { labels, text: quantity(value, unit), number: value, unit };
      if (!Number.isFinite(value)) return { labels, text: '–', doubt: unknown('Not a number') };
      if (doubt && doubt.word !== 'Incomplete') return { ...shown, doubt };
      // One device's value is complete even if others are missing. A total is not.
      return { ...shown, alarm: alarmOf(value, widget, labels), doubt: labels.path ? this.#silent(labels) : doubt };
    });
  }

  get one(): Shown {
    const [first, ...others] = this.all;
    const detail = 'The query must return one series. Combine them, for example with sum() or max().';
    if (others.length) return { labels: {}, text: '–', doubt: unknown(`${others.length + 1} series`, detail) };
    if (first && this.doubt) return { ...first, doubt: this.doubt };
    return first ?? { labels: {}, text: '–', doubt: this.doubt, loading: !this.doubt };
  }
}
