/** Says why the schema has refused a string, without showing a regular expression. */
import type { Path } from "../io/yaml/path.ts";
import { secondsOfKey } from "./typed-forms.ts";

/** Returns advice for a string in the place of a number, with its semicolon, or an empty string. */
export function numberAdvice(path: Path, found: unknown): string {
  if (typeof found !== "string") return "";
  const key = path.at(-1);
  if (path[0] === "alerts" && (key === "above" || key === "below") && /^[a-z{]/i.test(found)) {
    const example = `when: temperature ${key === "above" ? ">" : "<"} limit`;
    return `; to compare with another value, replace metric and ${key} with a condition such as "${example}"`;
  }
  if (/^-?\d+,\d+$/.test(found)) return "; write decimals with a point, and thousands without a separator";
  if (/^-?[\d.]+$/.test(found)) return "";
  if (secondsOfKey(key) !== undefined) return "; a duration such as 5m or 1h30m works too";
  return /^-?[\d.]+ ?[\p{L}°%]/u.test(found) ? "; leave the unit out" : "";
}

/** Finds the cause by trying small changes until the pattern accepts the string. */
export function patternAdvice(pattern: string, found: string, isSecret: boolean): string {
  const accepted = new RegExp(pattern, "u");
  const fits = (text: string): boolean => accepted.test(text);
  if (fits(found.replace(/\s/g, ""))) return "must not contain spaces or line breaks";
  if (fits(found.toLowerCase())) return "must be in lower case";
  if (fits(found.replace(/[^!-~]/g, ""))) return "must have only ASCII characters";
  if (isSecret) return "has the wrong form";
  if (/^tardi(\/|$)/.test(found) && fits(`x${found}`)) return "must be outside tardi/";
  if (fits(`http://${found}`)) return "must begin with http:// or https://";
  if (fits(`${found}:1`)) return "must end with :PORT";
  if (fits(`/${found}`) && !fits(`x${found}`)) return "must begin with /";
  const most = Number(/,(\d+)}\$$/.exec(pattern)?.[1]);
  if (found.length > most && fits(found.slice(0, most)))
    return `must have at most ${most + Number(fits(found.slice(0, most + 1)))} characters`;
  if (fits(`x${found}`)) return `must not begin with ${JSON.stringify(found[0])}`;
  const odd = [...new Set(found.match(/[^a-z\d]/giu))].find((char) => fits(found.replaceAll(char, "x")));
  return odd === undefined ? "has the wrong form" : `must not have ${JSON.stringify(odd)} there`;
}
