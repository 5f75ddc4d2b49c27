// The images of site plans. Each is a context below its dashboard.
import { apply, children, create } from '../../api/tree';
import { base } from '../../format/paths';
import { resolve, type Dashboard, type Widget } from './model';
import { base64 } from '../../format/base64';

const MAX_BYTES = 512 * 1024;
const MAX_SIDE = 4096;
/** The names of the images that the editor has uploaded, and may remove again. */
const UPLOADED = /^plan-[0-9a-f]{8}$/;

/** A plan's file in base64. SVG goes to the node as it is, which sanitises it. */
export async function encodedPlan(file: File): Promise<string> {
  if (file.type !== 'image/svg+xml') return encoded(file);
  if (file.size > MAX_BYTES)
    throw new Error(`${file.name} is larger than 512 KiB. Export it without embedded fonts and photos, or as PNG.`);
  return base64(file);
}

/**
 * Turns a file in base64 into an <img>. An SVG file is never parsed into the page: as an image it
 * runs no script and loads nothing, even if it comes from a node that did not sanitise it. Its URL
 * is revoked at once, so that it cannot be opened as a document either.
 */
export async function decoded(file: string) {
  const text = atob(file);
  const svg = /^(\xef\xbb\xbf)?\s*</.test(text);
  const element = new Image();
  element.alt = '';
  const bytes = Uint8Array.from(text, (c) => c.charCodeAt(0));
  const url = URL.createObjectURL(new Blob([bytes], { type: svg ? 'image/svg+xml' : 'image/png' }));
  await new Promise((resolve, reject) => {
    element.onload = resolve;
    element.onerror = () => reject(new Error('The file is not a valid SVG, PNG or JPEG image'));
    element.src = url;
  }).finally(() => URL.revokeObjectURL(url));
  // A drawing that has no dark theme of its own is black ink, and needs paper.
  const paper = svg && !/prefers-color-scheme|light-dark\(/.test(text);
  return { element, paper, ratio: element.naturalWidth / element.naturalHeight || 2 };
}

/** A picture as the node stores it: PNG or JPEG of limited size, in base64. */
export async function encoded(file: File, maxBytes = MAX_BYTES, maxSide = MAX_SIDE): Promise<string> {
  const bitmap = await createImageBitmap(file).catch(() => {
    throw new Error(`${file.name} is not a picture. Use PNG, JPEG or WebP; export SVG or PDF as one of them.`);
  });
  const longest = Math.max(bitmap.width, bitmap.height);
  let blob: Blob | undefined = /^image\/(png|jpeg)$/.test(file.type) && longest <= maxSide ? file : undefined;
  for (let side = Math.min(longest, maxSide, 2400); !blob || blob.size > maxBytes; side *= 0.8) {
    const [width, height] = [Math.ceil((bitmap.width * side) / longest), Math.ceil((bitmap.height * side) / longest)];
    const canvas = new OffscreenCanvas(width, height);
    const pen = canvas.getContext('2d');
    if (!pen) throw new Error('The browser cannot scale the picture');
    pen.fillStyle = '#fff'; // JPEG has no transparency
    pen.fillRect(0, 0, width, height);
    pen.drawImage(bitmap, 0, 0, width, height);
    blob = await canvas.convertToBlob({ type: 'image/jpeg', quality: 0.85 });
  }
  return base64(blob);
}

export async function upload({ context }: Dashboard, image: string): Promise<string> {
  const path = `${context.path}/plan-${crypto.randomUUID().slice(0, 8)}`;
  await create(path, 'site-plan', '', { values: { image }, texts: {} });
  return path;
}

export const picturesBelow = async (path: string) =>
  (await children(path)).children.filter((c) => c.kind === 'site-plan');

/** Removes the uploaded images that no widget shows any more. */
export async function removeUnused({ context, root }: Dashboard, widgets: Widget[]): Promise<void> {
  if (widgets.some((widget) => widget.type === 'plan' && widget.path?.includes('${'))) return; // it may be any
  const used = widgets.map((widget) => resolve(root, widget.path ?? '/'));
  const all = await picturesBelow(context.path);
  const unused = all.filter((c) => UPLOADED.test(base(c.path)) && !used.includes(c.path));
  if (unused.length) await apply(unused.map(({ path }) => ({ path, remove: {} })));
}
