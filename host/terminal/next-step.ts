/**
 * Writes a command that the user should run next, so that it works when it is pasted into their shell.
 * test/packages/next-steps.test.ts finds every such command in the sources, and checks that it parses.
 */

/** Options by their long names. An option without a value is left out. */
export type StepOptions = Readonly<Record<string, string | undefined>>;

/**
 * Quotes the values of a template, and starts `tardi` in the way that the user has started it.
 *
 *     nextStep`tardi restore ${file} --data FOLDER ${{ config }}`
 */
export function nextStep(
  parts: TemplateStringsArray,
  ...values: readonly (string | number | StepOptions)[]
): string {
  let line = (parts[0] ?? "").replace(/^tardi\b/, launcher);
  for (const [at, value] of values.entries()) {
    line = typeof value === "object" ? line.trimEnd() + optionsText(value) : line + shellWord(String(value));
    line += parts[at + 1];
  }
  return line;
}

/** Quotes a string if the shell would otherwise split or expand it. */
export function shellWord(text: string): string {
  if (/^[\p{L}\p{N}_./:=,@+-]+$/u.test(text)) return text;
  // cmd.exe knows only double quotes.
  if (process.platform === "win32" || !/["$`\\!]/.test(text)) return `"${text}"`;
  return `'${text.replaceAll("'", "'\\''")}'`;
}

/** Returns whether a path belongs to a package that npx has fetched for one run. */
export function isInNpxCache(path: string): boolean {
  return /[\\/]_npx[\\/]/.test(path);
}

function optionsText(options: StepOptions): string {
  return Object.entries(options)
    .map(([name, value]) => (value === undefined ? "" : ` --${name} ${shellWord(value)}`))
    .join("");
}

/** Returns the words that start this program. Only a global install puts `tardi` on the PATH. */
function launcher(): string {
  const { npm_lifecycle_event: event, npm_lifecycle_script: script = "" } = process.env;
  const program = process.argv[1] ?? "";
  // Here `npx tardi` would fetch whichever package has that name in the registry.
  if (isInNpxCache(program)) return `node ${shellWord(program)}`;
  if (event === "npx" && /^\W?tardi/.test(script)) return "npx tardi";
  // Both scripts belong to a clone of this repository.
  return event === "tardi" || script === "node scripts/start.ts" ? "npm run tardi --" : "tardi";
}
