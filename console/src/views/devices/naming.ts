// How a typed text becomes the name of a device or a folder, in Import, Scan and Move alike.
import type { Child } from '../../api/types';
import { base, join, slug } from '../../format/paths';

/** What is in a folder already. One without a kind is a folder that only holds others. */
export type Entry = Pick<Child, 'path' | 'label' | 'kind'>;

/** Earlier releases imported under this name, so it is the first to be looked for. */
const plainName = (text: string) => (/^[\w.-]+$/.test(text) ? text : slug(text));

const codedName = (text: string) => Array.from(text, (letter) => letter.codePointAt(0)?.toString(36)).join('');

/** Whether the plain name lacks letters of a text, as "1" does of "東京 1". */
export const losesLetters = (text: string) => /(?![a-zß])\p{L}/iu.test(text.normalize('NFKD'));

/** A text is named by its code points if its plain name is empty, or taken by another text that shortens to it. */
export function nameFor(text: string, entries: Entry[]): string {
  const plain = plainName(text);
  const coded = codedName(text);
  if (!plain) return coded;
  if (!losesLetters(text)) return plain;

  const isRival = ({ path, label = '' }: Entry) => base(path) === plain && label !== text && plainName(label) === plain;
  return entries.some((entry) => base(entry.path) === coded || isRival(entry)) ? coded : plain;
}

export interface Folder {
  path: string;
  /** The typed text, if the folder is new. */
  label?: string;
}

/** The folder that a text means among the entries of its parent: one with that name or label, or else a new one. */
export function folderFor(parent: string, text: string, entries: Entry[]): Folder {
  const folders = entries.filter(({ kind }) => !kind || kind === 'folder');
  const name = nameFor(text, entries);
  const same = (a: string, b: string) => a.normalize().toLowerCase() === b.normalize().toLowerCase();
  const found =
    entries.find(({ path }) => base(path) === name) ??
    folders.find(({ label = '' }) => same(label, text)) ??
    folders.find(({ path }) => same(base(path), name));
  return found ? { path: found.path } : { path: join(parent, name), label: text };
}

/** Places the rows of one import, each after those before it. */
export class Places {
  /** The labels of the folders that do not exist yet, by path. */
  readonly added = new Map<string, string>();
  readonly #entries = new Map<string, Entry[]>();
  readonly #byName = new Map<string, Map<string, Entry[]>>();
  readonly #folders = new Map<string, string>();
  readonly #list: (folder: string) => Promise<Entry[]>;

  constructor(list: (folder: string) => Promise<Entry[]>) {
    this.#list = list;
  }

  async #in(folder: string): Promise<Entry[]> {
    const entries = this.#entries.get(folder) ?? (this.added.has(folder) ? [] : await this.#list(folder));
    this.#entries.set(folder, entries);
    if (!this.#byName.has(folder))
      this.#byName.set(
        folder,
        Map.groupBy(entries, ({ path }) => base(path)),
      );
    return entries;
  }

  #add(folder: string, entry: Entry) {
    this.#entries.get(folder)?.push(entry);
    this.#byName.get(folder)?.set(base(entry.path), [entry]);
  }

  async folder(root: string, texts: string[]): Promise<string> {
    const key = [root, ...texts].join('/');
    const known = this.#folders.get(key);
    if (known) return known;

    let parent = root;
    for (const text of texts) {
      const entries = await this.#in(parent);
      const { path, label } = folderFor(parent, text, entries);
      if (label) {
        this.#add(parent, { path, label });
        this.added.set(path, label);
      }
      parent = path;
    }
    this.#folders.set(key, parent);
    return parent;
  }

  /** The name of a device. */
  async name(folder: string, text: string): Promise<string> {
    if (!losesLetters(text)) return nameFor(text, []);
    await this.#in(folder);
    const named = (name: string) => this.#byName.get(folder)?.get(name) ?? [];
    const name = nameFor(text, [plainName(text), codedName(text)].flatMap(named));
    if (!named(name).length) this.#add(folder, { path: join(folder, name), label: text, kind: 'device' });
    return name;
  }
}
