/**
 * Remedies for TypeScript's own errors, where the cause is that firmware is neither Node nor AssemblyScript,
 * or that the app API has lost a name.
 */
import ts from "typescript";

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

const NO_PARSE =
  "A setting has no option `parse`. Keep it a string with `check`, and parse its value where you use it. " +
  "Or declare a list or a record under a new name, with `wasNamed` and `migrate`.";

const REMOVED_NAMES: readonly (readonly [RegExp, string])[] = [
  [
    /no exported member (named )?'Relay(Options)?'/,
    'Use a Switch, which takes a name and the same options, as in `new Switch("pump", 7, { offLevel: "high" })`. ' +
      "It needs the capability `shadow`.",
  ],
  [
    /no exported member (named )?'(settingGroup|Field|GroupValue|WrittenField)'/,
    'Declare a record, as in `setting("day", { from: 6 }, { fields: { from: { type: "number", min: 0, max: 24 } }, wasNamed: "day" })`. ' +
      'With `wasNamed`, it takes over what the group has saved. If the board has no room for a record, declare each field as in `setting("dayFrom", 6, { wasNamed: "dayFrom" })`.',
  ],
  [/no exported member (named )?'ParseOptions'/, NO_PARSE],
];

/** Adds the remedy to a message of TypeScript, in place of its advice to install types. */
export function withAdvice(message: string, file?: ts.SourceFile, position = 0): string {
  if (message.startsWith("No overload matches") && file && isInCallWithParse(file, position)) return NO_PARSE;
  const [sentence, kind, name = ""] = /^Cannot find (name|module) '([^']+)'[^.]*\./.exec(message) ?? [];
  if (kind === "module" && name.startsWith("node:"))
    return `${sentence} A board does not have Node's modules.`;
  if (/no exported member (named )?'(Alarm|AlarmListener|Driver|EdgeListener|Steps)'/.test(message))
    return `${message} In TypeScript, write an async function with \`await sleep(ms)\`, or pass a closure.`;
  const replacement = REMOVED_NAMES.find(([pattern]) => pattern.test(message))?.[1];
  if (replacement !== undefined) return `${message} ${replacement}`;
  const advice = kind === "name" ? MISSING_NAMES.find(([pattern]) => pattern.test(name))?.[1] : undefined;
  return advice === undefined ? message : `${sentence} ${advice}`;
}

/** TypeScript reports only why the last overload of `setting()` fails, and that one is for numbers. */
function isInCallWithParse(node: ts.Node, position: number): boolean {
  if (position < node.pos || position >= node.end) return false;
  const isDeclaration = ts.isCallExpression(node) && /^(setting|state)$/.test(node.expression.getText());
  const options = isDeclaration ? node.arguments[2] : undefined;
  if (options !== undefined && ts.isObjectLiteralExpression(options))
    return options.properties.some(({ name }) => name?.getText() === "parse");
  return ts.forEachChild(node, (child) => isInCallWithParse(child, position)) ?? false;
}
