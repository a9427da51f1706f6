/**
 * Checks the options that a program without types passes. Otherwise a misspelt option would be ignored, and a
 * string would be compared as if it were a number.
 */
import { TardigradeError } from "./error.ts";
import { nearest } from "./nearest.ts";

/** What an option may be: a type, or one of some words. */
type Kind = "number" | "string" | "boolean" | "function" | "object" | "any" | readonly string[];
/** The kind of every option; that none is left out the compiler sees to. */
export type Kinds<Options> = { readonly [Name in keyof Options]-?: Kind };

/**
 * Throws ARGUMENT for what is no option, or no such value. `within` names the option that these are part of.
 */
export function checkOptions(component: string, options: unknown, kinds: object, within = ""): void {
  if (typeof options !== "object" || options === null || Array.isArray(options)) {
    const example = Object.keys(kinds)[0];
    throw argument(
      component,
      `${within === "" ? "The options" : within} must be an object such as { ${example}: … }, not ${shown(options)}.`,
    );
  }
  for (const [name, value] of Object.entries(options)) {
    const kind = Object.hasOwn(kinds, name) ? (kinds as Record<string, Kind>)[name] : undefined;
    const path = within === "" ? name : `${within}.${name}`;
    if (kind === undefined) throw unknownOption(component, path, nearest(name, Object.keys(kinds)), kinds);
    if (value === undefined || kind === "any") continue;
    if (typeof kind !== "string") {
      if (!kind.includes(value as string))
        throw argument(component, `${path} must be one of ${kind.join(", ")}, not ${shown(value)}.`);
    } else if (typeof value !== kind || value === null) {
      throw argument(component, `${path} must be ${article(kind)}, not ${shown(value)}.`);
    }
  }
}

/** Keys that ask for a limit, a condition or protection. To ignore one would change what a program does. */
const LIMITING =
  /timeout|deadline|signal|^(ttl|limit|prefix|retries|capacity|tls|auth|token|password)|^(max|min|if|on)\b/;
const WARNINGS_MAX = 100;
const warned = new Set<string>();

/**
 * Checks the options of a function that ignored unknown keys up to version 0.2.0. A key that is evidently
 * meant as an option is refused. Any other is ignored with one warning, so that such programs keep running.
 */
export function checkOptionsOrWarn(component: string, options: unknown, kinds: object, within = ""): void {
  const names = Object.keys(kinds);
  const isObject = typeof options === "object" && options !== null && !Array.isArray(options);
  const given = (isObject ? options : {}) as Readonly<Record<string, unknown>>;
  const unknown = Object.keys(given).filter((key) => !names.includes(key));
  if (unknown.length === 0) return checkOptions(component, options, kinds, within);
  const extra = unknown.filter((key) => given[key] !== undefined);
  const absent = names.filter((name) => given[name] === undefined);
  const shape = `${component} ${extra} ${absent}`;
  if (extra.length > 0 && !warned.has(shape)) {
    const meanings = extra.map((key) => meantAsOption(key, absent));
    // A key such as `headers` shows that the object also serves other code, to which a limit may belong.
    const isShared = meanings.includes(undefined);
    const refused = extra.find((_, at) => meanings[at] === "misspelt" || !isShared);
    if (refused !== undefined) checkOptions(component, { [refused]: 0 }, kinds, within);
    if (warned.size < WARNINGS_MAX) {
      warned.add(shape);
      console.warn(
        `tardigrade: ${component} ignores the unknown option ${extra.join(", ")}; there are ${names.join(", ")}.`,
      );
    }
  }
  checkOptions(
    component,
    options,
    { ...kinds, ...Object.fromEntries(unknown.map((key) => [key, "any"])) },
    within,
  );
}

/**
 * Says why an unknown key matters, or returns undefined. It is misspelt if it resembles one of the options
 * that were not given, as `mailboxSize` resembles `mailboxMax`.
 */
export function meantAsOption(key: string, absent: readonly string[]): "misspelt" | "limit" | undefined {
  const words = (name: string): string => name.replace(/_|(?=[A-Z])/g, " ").toLowerCase();
  const stem = (name: string): string => words(name).replace(/s?( (max|ms|size|count|seconds))*$/, "");
  if (nearest(key, absent) !== undefined || absent.some((name) => stem(name) === stem(key)))
    return "misspelt";
  return LIMITING.test(words(key)) ? "limit" : undefined;
}

function unknownOption(component: string, path: string, meant: string | undefined, kinds: object): Error {
  const help = meant === undefined ? `there are ${Object.keys(kinds).join(", ")}` : `did you mean ${meant}?`;
  return argument(component, `There is no option ${path}; ${help}${meant === undefined ? "." : ""}`);
}

function argument(component: string, message: string): TardigradeError {
  return new TardigradeError("ARGUMENT", message, { context: { component } });
}

function article(kind: string): string {
  return kind === "object" ? "an object" : `a ${kind}`;
}

const SHOWN_CHARS_MAX = 40;

function shown(value: unknown): string {
  if (typeof value === "string") return `the text "${value.slice(0, SHOWN_CHARS_MAX)}"`;
  if (typeof value === "function") return "a function";
  return Array.isArray(value) ? "a list" : String(value).slice(0, SHOWN_CHARS_MAX);
}
