/**
 * Remedies for TypeScript's own errors, where the cause is that firmware is neither Node nor AssemblyScript.
 */

const MISSING_NAMES: readonly (readonly [RegExp, string])[] = [
  [/^StaticArray$/, "That is AssemblyScript's. Use a Uint8Array or another typed array, or a plain array."],
  [/^(min|max|abs|floor|ceil|sqrt)$/, "That is AssemblyScript's. Use the function of Math with that name."],
  [
    /^(usize|changetype|load|store|memory|heap|unchecked)$/,
    "That is AssemblyScript's. Use a Uint8Array and a DataView.",
  ],
  [
    /^(process|require|fetch|window|document|Buffer)$/,
    'A board has only what "tardigrade/firmware" exports. For bytes, use a Uint8Array.',
  ],

  [/^delay$/, 'Write `await sleep(ms)` in an async function, with sleep from "tardigrade/firmware".'],
];

/** Adds the remedy to a message of TypeScript, in place of its advice to install types. */
export function withAdvice(message: string): string {
  const [sentence, kind, name = ""] = /^Cannot find (name|module) '([^']+)'[^.]*\./.exec(message) ?? [];
  if (kind === "module" && name.startsWith("node:"))
    return `${sentence} A board does not have Node's modules.`;
  if (/no exported member (named )?'(Alarm|AlarmListener|Driver|EdgeListener|Steps)'/.test(message))
    return `${message} In TypeScript, write an async function with \`await sleep(ms)\`, or pass a closure.`;
  const advice = kind === "name" ? MISSING_NAMES.find(([pattern]) => pattern.test(name))?.[1] : undefined;
  return advice === undefined ? message : `${sentence} ${advice}`;
}
