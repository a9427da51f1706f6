/** A secret comes by standard input: arguments stand in the list of processes and in the shell's history. */
const LINE_CHARS_MAX = 65_536;

export async function firstLine(): Promise<string> {
  let text = "";
  process.stdin.setEncoding("utf8");
  for await (const chunk of process.stdin) {
    text += String(chunk);
    if (text.includes("\n") || text.length > LINE_CHARS_MAX) break;
  }
  return text.replace(/^\uFEFF/, "").split(/\r?\n/, 1)[0] ?? "";
}
