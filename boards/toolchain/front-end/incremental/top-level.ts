/** Splits a translation into its declarations, and finds those that an edit changed. */

export interface Declaration {
  readonly name: string;
  /** The others, such as imports, exports and the runtime's settings, cannot be replaced. */
  readonly kind: "function" | "global" | "other";
  readonly text: string;
  /** It is counted from 0. */
  readonly line: number;
  readonly lineCount: number;
}
export type TopLevel = ReadonlyMap<string, Declaration>;

export function topLevelOf(translation: string): TopLevel {
  const all = new Map<string, Declaration>();
  let line = 0;
  for (const text of translation.split(/\n(?=@|(?:function|let|const|import|export) )/)) {
    const [, callable, global] =
      /^(?:(?:@global )?function ([\w$]+)|(?:@inline const|@lazy const|(?:@global @lazy )?let) ([\w$]+))/.exec(
        text,
      ) ?? [];
    const name = callable ?? global ?? text;
    let lineCount = 1;
    for (let at = text.indexOf("\n"); at >= 0; at = text.indexOf("\n", at + 1)) lineCount += 1;
    all.set(name, { name, kind: callable ? "function" : global ? "global" : "other", text, line, lineCount });
    line += lineCount;
  }
  return all;
}

/** Returns what must be compiled again and what is gone, or undefined if some of it cannot be replaced. */
export function differenceOf(
  before: TopLevel,
  after: TopLevel,
): Record<"changed" | "removed", readonly Declaration[]> | undefined {
  const all = [...after.values()];
  const changed = new Set(all.filter(({ name, text }) => before.get(name)?.text !== text));
  const removed = [...before.values()].filter(({ name }) => !after.has(name));
  if ([...changed, ...removed].some(({ kind }) => kind === "other")) return undefined;
  // A function's code contains the values of constants, and conversions for the types of what it uses.
  const headOf = ({ text }: Declaration): string | undefined => text.split(" {", 1)[0];
  const names = [...changed]
    .filter((one) => headOf(one) !== headOf(before.get(one.name) ?? one))
    .map(({ name }) => name.replaceAll("$", "\\$"));
  if (names.length > 0) {
    const mention = new RegExp(`(?:${names.join("|")})(?![\\w$])`);
    for (const one of all) if (one.kind === "function" && mention.test(one.text)) changed.add(one);
  }
  return { changed: [...changed], removed };
}
