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
