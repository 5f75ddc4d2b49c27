// Turns Vite's output in build/ into the committed dist/: each file gzipped, the licences of what
// is bundled, and a hash of the sources. With --check it fails if dist/ differs instead.
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';

// console_test.go hashes the same files, so that `go test` notices a stale build without Node.js.
const SOURCES = ['index.html', 'pack.js', 'package-lock.json', 'svelte.config.js', 'vite.config.ts'];
const BUNDLED = ['svelte', 'lucide', 'uplot', 'topojson-client', 'world-atlas', '@fontsource-variable/inter'];

const filesIn = (folder) =>
  existsSync(folder)
    ? readdirSync(folder, { recursive: true }).filter((name) => statSync(`${folder}/${name}`).isFile())
    : [];

function sourceHash() {
  const hash = createHash('sha256');
  const own = filesIn('src').filter((name) => /\.(css|svelte|svg|ts)$/.test(name));
  for (const name of [...SOURCES, ...own.map((name) => `src/${name}`)].sort())
    hash.update(`${name}\0`).update(readFileSync(name)).update('\0');
  return `${hash.digest('hex')}\n`;
}

function licence(name) {
  const file = readdirSync(`node_modules/${name}`).find((entry) => /^licen[cs]e/i.test(entry));
  return `==== ${name} ====\n\n${readFileSync(`node_modules/${name}/${file}`, 'utf8').trim()}\n`;
}

const wanted = new Map(filesIn('build').map((name) => [`${name}.gz`, readFileSync(`build/${name}`)]));
wanted.set('console/assets/licenses.txt.gz', Buffer.from(BUNDLED.map(licence).join('\n')));
wanted.set('sources.sha256', Buffer.from(sourceHash()));

// Contents are compared unpacked, because gzip's output differs between versions of zlib.
const stored = (name) =>
  name.endsWith('.gz') ? gunzipSync(readFileSync(`dist/${name}`)) : readFileSync(`dist/${name}`);
const present = filesIn('dist');
const stale = [...new Set([...present, ...wanted.keys()])].filter(
  (name) => !present.includes(name) || !wanted.get(name)?.equals(stored(name)),
);

if (process.argv.includes('--check')) {
  if (stale.length) throw new Error(`console/dist is stale (run 'make console'): ${stale.join(', ')}`);
} else {
  for (const name of stale) {
    const [path, content] = [`dist/${name}`, wanted.get(name)];
    mkdirSync(dirname(path), { recursive: true });
    if (content) writeFileSync(path, name.endsWith('.gz') ? gzipSync(content, { level: 9 }) : content);
    else rmSync(path);
  }
}
