// Reads the file of an import: its cells come from the node, which knows the dialects that spreadsheets save.
import { api } from '../../../api/http';
import type { Spreadsheet } from '../../../api/types';

/** What the file does not say itself. Empty texts leave it to the node. */
export interface Choices {
  encoding: string;
  sheet: string;
}

export async function readSheet(file: File, choices: Choices, signal: AbortSignal): Promise<Spreadsheet> {
  const url = await new Promise<string>((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => resolve(String(reader.result));
    reader.onerror = () => reject(reader.error);
    reader.readAsDataURL(file);
  });
  const content = url.slice(url.lastIndexOf(',') + 1);
  return api('POST', '/spreadsheets', { body: { name: file.name, content, ...choices, lenient: true }, signal });
}

/** The sheet with its first row as a device, and columns that are named by their numbers. */
export function withoutHeader(sheet: Spreadsheet): Spreadsheet {
  const { columns, rows, header_line: line = 1 } = sheet;
  const numbered = columns.map((_, i) => `Column ${i + 1}`);
  return { ...sheet, columns: numbered, rows: [{ line, cells: columns }, ...rows] };
}

/** The encodings that are offered, each with its region. Browsers and the node use the same names. */
export const ENCODINGS = Object.entries({
  'windows-1252': 'Western European',
  macintosh: 'Western European, Mac',
  'windows-1250': 'Central European',
  'iso-8859-2': 'Central European',
  'windows-1257': 'Baltic',
  'windows-1251': 'Cyrillic',
  'koi8-r': 'Cyrillic',
  ibm866: 'Cyrillic, DOS',
  'windows-1253': 'Greek',
  'windows-1254': 'Turkish',
  'windows-1255': 'Hebrew',
  'windows-1256': 'Arabic',
  'windows-874': 'Thai',
  'windows-1258': 'Vietnamese',
  shift_jis: 'Japanese',
  'euc-jp': 'Japanese',
  'euc-kr': 'Korean',
  gb18030: 'Simplified Chinese',
  big5: 'Traditional Chinese',
  'utf-16le': 'Unicode',
  'utf-16be': 'Unicode',
});

/**
 * The first lines that depend on the encoding, as they read in it. Only the affected cells are returned,
 * since others may hold passwords. A file in UTF-16 without such lines gives its first line.
 */
export function affectedLines(bytes: Uint8Array, encoding: string, limit: number): { line: number; text: string }[] {
  const isAffected = (text: string) => /[^\t -~]/.test(text);
  const lines = new TextDecoder(encoding || 'utf-8')
    .decode(bytes)
    .split(/\r\n?|\n/)
    .map((text, i) => ({ line: i + 1, text }));
  const affected = lines.filter(({ text }) => isAffected(text)).slice(0, limit);
  const cellsOf = (text: string) => text.split(/[,;\t|]/).filter(isAffected);
  if (!affected.length) return lines.slice(0, 1);
  return affected.map(({ line, text }) => ({ line, text: cellsOf(text).join(' · ').slice(0, 200) }));
}
