/** Hands the user a file. */
export function download(name: string, text: string | Blob): void {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob([text], { type: 'application/octet-stream' }));
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}

/**
 * Where a spreadsheet would start a formula. Some begin a new cell after a semicolon or a line break, even
 * within quotes. Apostrophes before the sign count too, so that the node's import can take exactly one away.
 * model.EscapeFormula has the same rule.
 */
const FORMULA = /(^|[;\n])('*[\p{Z}\t\v\f\r\x85"]*[-=+@－＝＋＠])/gu;

/** CSV that spreadsheets open as UTF-8. Text that would be run as a formula gets a leading apostrophe. */
export function csv(rows: string[][]): string {
  const cell = (text: string) => `"${text.replace(FORMULA, "$1'$2").replaceAll('"', '""')}"`;
  return `\uFEFF${rows.map((row) => row.map(cell).join(',')).join('\r\n')}\r\n`;
}
