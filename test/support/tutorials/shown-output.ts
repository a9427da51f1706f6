/**
 * Compares what a command printed with what a tutorial shows. Each shown line must occur, in order. Spacing
 * may differ, and so may times and counts other than zero, but not names or versions. A lone `…` stands for
 * any text. A word that ends in `…`, such as a shortened password, stands for one word, which the reader
 * copies into later commands.
 */
const TIME = /^\d{4}-\d\d-\d\d(T[\d:.]+Z)?$|^\d\d:\d\d(:\d\d)?$/;
const NUMBER = /^\d+(\.\d+)?(?=[,.:]?$)/;

/** Returns the shortened words with their full text, or undefined if the output is not as shown. */
export function matchShown(shown: readonly string[], printed: string): Map<string, string> | undefined {
  const lines = printed.split("\n").map((line) => line.trim());
  const copied = new Map<string, string>();
  let next = 0;
  for (const line of shown) {
    const words = line.trim().split(/\s+/);
    const pattern = new RegExp(`^${words.map(wordPattern).join("\\s+")}$`);
    const at = lines.findIndex((one, index) => index >= next && pattern.test(one));
    if (at < 0) return undefined;
    const [, ...full] = pattern.exec(lines[at] ?? "") ?? [];
    for (const [index, word] of words.filter(isShortened).entries()) copied.set(word, full[index] ?? "");
    next = at + 1;
  }
  return copied;
}

function isShortened(word: string): boolean {
  return word.length > 1 && word.endsWith("…");
}

function wordPattern(word: string, index: number, words: readonly string[]): string {
  if (word === "…") return ".*";
  if (isShortened(word)) return "(\\S+)";
  // Any node may win an election.
  if (word === "leads" || word === "follows") return "(?:leads|follows)";
  if (TIME.test(word)) return "[\\dTZ:.-]+";
  // A count of one may be higher on a slow machine, and its noun is then in the plural.
  if (words[index - 1] === "1" && /^[a-z]+$/.test(word)) return `${word}s?`;
  const [number = ""] = NUMBER.exec(word) ?? [];
  if (number === "") return escaped(word);
  if (/^m?s\b/.test(words[index + 1] ?? "") || number.includes(".")) return "[\\d.]+";
  // Whether a count is zero matters: it says that nothing was lost, or that nothing came.
  return `${number === "0" ? "0" : "[1-9]\\d*"}${escaped(word.slice(number.length))}`;
}

function escaped(text: string): string {
  return text.replaceAll(/[\\^$.*+?()[\]{}|]/g, "\\$&");
}
