/** Saves a table as CSV (RFC 4180). A text that a spreadsheet would run as a formula stays a text. */
export async function saveCsv(name: string, rows: readonly (readonly unknown[])[]): Promise<void> {
  const { default: papaparse } = await import("papaparse");
  const text = papaparse.unparse([...rows], { escapeFormulae: /^[=+\-@\t\r]/ });
  // Excel reads UTF-8 only after a byte order mark.
  saveFile(`${name}.csv`, new Blob(["\uFEFF", text, "\r\n"], { type: "text/csv" }));
}

export function saveFile(name: string, content: Blob): void {
  const href = URL.createObjectURL(content);
  Object.assign(document.createElement("a"), { href, download: name }).click();
  URL.revokeObjectURL(href);
}
