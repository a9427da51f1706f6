/**
 * Compiler messages for people who know TypeScript and not AssemblyScript: what to write instead. A message
 * that is not in the table is passed on as the compiler said it.
 */
import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import type { ErrorCode } from "../../../protocols/table.ts";
import { packageRoot } from "../../package-files.ts";
import type { Diagnostic } from "./compile.ts";
import { nameAdvice, syntaxAdvice } from "./syntax-advice.ts";

export interface Explained extends Diagnostic {
  readonly error: ErrorCode;
  /** What to write instead; empty when the compiler's own message says it. */
  readonly advice: string;
}

interface Rule {
  readonly matches: (diagnostic: Diagnostic) => boolean;
  readonly error: ErrorCode;
  readonly advice: (diagnostic: Diagnostic) => string;
}

/** Types that TypeScript has and AssemblyScript has not. */
const TYPES: Readonly<Record<string, string>> = {
  any: "Name the type: f64 or i32 for a number, bool, a class of your own.",
  unknown: "Name the type: f64 or i32 for a number, bool, a class of your own.",
  never: "A function that does not return has the type void.",
  undefined: "Use a number or a bool that says whether there is a value. For a missing reading, use NaN.",
  object: "Declare a class with typed fields.",
  symbol: "Use a constant number.",
  bigint: "Use i64 or u64.",
  Promise: "Nothing waits on a device: set a timer with after() or every(), or answer in onCommand().",
  Record: "Declare a class with one field a key, or use a StaticArray with constant indices.",
  Partial: "Declare a class with typed fields.",
  Date: "Use now() for microseconds since boot, wallMs() for milliseconds since 1970, or LocalTime for the time of day.",
  RegExp:
    "Regular expressions are not available on a device. Compare characters yourself, or match the pattern on the gateway.",
};

const name = (diagnostic: Diagnostic): string => /'([^']+)'/.exec(diagnostic.message)?.[1] ?? "";

/** Syntax errors have numbers below this one. */
export const SEMANTIC_ERRORS_FROM = 2000;

const RULES: readonly Rule[] = [
  {
    matches: ({ code, excerpt }) => code < SEMANTIC_ERRORS_FROM && /\b(async|await)\b/.test(excerpt),
    error: "BUILD_TYPE",
    advice: () => TYPES.Promise as string,
  },
  {
    matches: ({ message }) => /'<object>'|'auto'/.test(message),
    error: "BUILD_TYPE",
    advice: () => "Declare a class, create it at top level or in setup(), and set its fields.",
  },
  {
    matches: ({ message }) => /closure/i.test(message),
    error: "BUILD_CLOSURE",
    advice: () =>
      "A function on a device cannot use the variables of the function around it. Make the variable a top-level `let`, and pass a top-level function as callback.",
  },
  {
    matches: (diagnostic) => /^(set|clear)(Timeout|Interval)$/.test(name(diagnostic)),
    error: "BUILD_TYPE",
    advice: () =>
      "Use after(ms, callback), which cancel(id) takes back, or every(periodMs, callback) in setup().",
  },
  {
    matches: ({ message }) => /used before its declaration/.test(message),
    error: "BUILD_FAILED",
    advice: () =>
      "Declare it first. A callback that is passed at top level sees only the variables above that line: pass it in setup().",
  },
  {
    matches: ({ message }) => /has no exported member/.test(message),
    error: "BUILD_IMPORT",
    advice: ({ message }) => {
      const member = /member '([^']+)'/.exec(message)?.[1] ?? "";
      return driverAdvice(member) ?? nameAdvice(member, []);
    },
  },
  {
    matches: ({ message }) =>
      /^(File|Module) '.*' (not found|cannot be found)/.test(message) || /not found\.$/.test(message),
    error: "BUILD_IMPORT",
    advice: (diagnostic) => importAdvice(name(diagnostic)),
  },
  {
    matches: (diagnostic) =>
      /^Cannot find name/.test(diagnostic.message) && TYPES[name(diagnostic)] !== undefined,
    error: "BUILD_TYPE",
    advice: (diagnostic) => TYPES[name(diagnostic)] ?? "",
  },
  {
    matches: ({ message }) => /^Cannot find name/.test(message),
    error: "BUILD_FAILED",
    advice: (diagnostic) => driverAdvice(name(diagnostic)) ?? nameAdvice(name(diagnostic), exportedNames()),
  },
  {
    matches: ({ message }) => /async|await/i.test(message),
    error: "BUILD_TYPE",
    advice: () => TYPES.Promise as string,
  },
  {
    matches: ({ message }) => /union|'\|'/i.test(message),
    error: "BUILD_TYPE",
    advice: () =>
      "A variable has one type on a device. Use two variables, or a number whose values stand for the cases.",
  },
  {
    matches: ({ message }) =>
      /^Not implemented: (Object literal|.*spread)/i.test(message) || /Object literal/.test(message),
    error: "BUILD_TYPE",
    advice: () => "Declare a class, create it in setup(), and set its fields.",
  },
  {
    matches: ({ message }) => /exceptions|try|throw/i.test(message),
    error: "BUILD_TYPE",
    advice: () =>
      "Nothing throws on a device: functions return a status, 0 or a negative error code. Use reportError() to send an error to the gateway.",
  },
  {
    matches: ({ message }) => /not assignable to type|Conversion from type/.test(message),
    error: "BUILD_FAILED",
    advice: () =>
      "Numbers have sizes here (i32, u32, u64, f64). Convert where you mean it: f64(count), i32(value). A float that does not fit the integer type, or is NaN, traps, so limit it first.",
  },
];

/** What `tardigrade/firmware` exports. */
function exportedNames(): readonly string[] {
  const index = readFileSync(join(packageRoot(), "firmware/index.ts"), "utf8");
  return [...index.matchAll(/export \{([^}]*)\}/g)].flatMap(([, list = ""]) =>
    list.split(",").map((word) => word.trim()),
  );
}

/** The drivers' files, each with its class. */
function drivers(): readonly { readonly file: string; readonly type: string }[] {
  const folder = join(packageRoot(), "firmware/drivers");
  return readdirSync(folder).flatMap((file) => {
    const type = /^export class (\w+)/m.exec(readFileSync(join(folder, file), "utf8"))?.[1];
    return type === undefined ? [] : [{ file: basename(file, ".ts"), type }];
  });
}

/** For `Bme280` and `BME280`; a `button` is more likely a variable. */
function driverAdvice(word: string): string | undefined {
  const driver = drivers().find(
    ({ type }) => type[0] === word[0] && type.toLowerCase() === word.toLowerCase(),
  );
  return driver && `Write import { ${driver.type} } from "tardigrade/firmware/drivers/${driver.file}";`;
}

function importAdvice(path: string): string {
  if (/tardigrade\/.*drivers/.test(path)) {
    const files = drivers().map(({ file }) => file);
    return `The drivers in "tardigrade/firmware/drivers/" are ${files.join(", ")}. docs/guides/write-a-driver.md shows how to write another.`;
  }
  if (path.includes("node:") || /\b(fs|path|os|http|net|crypto)\b/.test(path)) {
    return 'A device has no Node modules. Pins, ADC, telemetry, shadow and commands come from "tardigrade/firmware".';
  }
  return 'An app imports "tardigrade/firmware" and AssemblyScript files beside it (./name). npm packages for Node do not run on a device.';
}

/** What the compiler lets through as an import of the outside world, and a device does not have. */
const OUTSIDE: readonly (readonly [prefix: string, advice: string])[] = [
  [
    "console.",
    'There is no console on a device. Write line("text ").number(value, 1).info() from "tardigrade/firmware".',
  ],
  ["Date.", TYPES.Date as string],
  ["seed", 'Use random() from "tardigrade/firmware": Math.random needs a seed that a device does not have.'],
  ["performance.", "Use exactNow(): microseconds since boot."],
  ["process.", "A device has no process. Pass settings to an app through its shadow."],
];

/** Advice for an import that is none of the system's. */
export function outsideAdvice(importName: string): string {
  const row = OUTSIDE.find(([prefix]) => importName.startsWith(prefix));
  return (
    row?.[1] ??
    'An app can call only what "tardigrade/firmware" exports; docs/reference/firmware.md lists it.'
  );
}

export function explain(diagnostic: Diagnostic): Explained {
  const { message, excerpt, offset } = diagnostic;
  const written = syntaxAdvice({ message, before: excerpt.slice(0, offset), rest: excerpt.slice(offset) });
  if (written !== undefined) return { ...diagnostic, error: "BUILD_TYPE", advice: written };
  const rule = RULES.find((candidate) => candidate.matches(diagnostic));
  return { ...diagnostic, error: rule?.error ?? "BUILD_FAILED", advice: rule?.advice(diagnostic) ?? "" };
}

/** One diagnostic as lines for a terminal. */
export function formatExplained({ file, line, column, code, message, advice, excerpt }: Explained): string {
  const where = `${file}:${line}:${column}`;
  // What the parser expected instead helps nobody who did not mean it.
  if (advice !== "" && code < SEMANTIC_ERRORS_FROM) return `${where}  ${advice}\n    ${excerpt}`;
  return `${where}  ${message}${code ? ` (${code})` : ""}${advice ? `\n  ${advice}` : ""}`;
}

/**
 * One error a line and advice: behind a mistake the parser reads on in the middle of a sentence, and what it
 * says of the rest confuses. Where none has advice the first says it.
 */
export function withoutEchoes(errors: readonly Explained[]): readonly Explained[] {
  const kept = new Map<string, Explained[]>();
  const explained = new Set<string>();
  for (const error of errors) {
    // A name that cannot be imported is not found either, wherever it is used.
    const subject = /(?:member|name) '([^']+)'/.exec(error.message)?.[1];
    if (subject !== undefined && explained.has(subject)) continue;
    if (subject !== undefined) explained.add(subject);
    const place = `${error.file}:${error.line}`;
    const line = kept.get(place) ?? [];
    const isAdvised = error.advice !== "";
    if (line.length === 0 || (isAdvised && line.every(({ advice }) => advice === "")))
      kept.set(place, [error]);
    else if (
      isAdvised &&
      error.code >= SEMANTIC_ERRORS_FROM &&
      line.every(({ advice }) => advice !== error.advice)
    )
      line.push(error);
  }
  return [...kept.values()].flat();
}
