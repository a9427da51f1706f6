/** `RegExp`, and the methods of strings that take one. */

import { Cursor } from "./iterator.ts";
import { codeUnitAt, createMatch, digitOf, substring, unsupportedKind, whole } from "./primitives";
import { resetSteps, search, stepsTaken } from "./regexp-machine.ts";
import { codePointOf, unitAt } from "./string.ts";

type Groups = Record<string, string | undefined>;
type Captures = (string | undefined)[];

class MatchDetails {
  constructor(
    readonly index: number,
    readonly input: string,
    readonly groups: Groups | undefined,
  ) {}
}

export class RegExpObject {
  lastIndex: unknown = 0;

  /** `names` has the names of all groups with commas between them, if any group has one. */
  constructor(
    readonly source: string,
    readonly flags: string,
    private readonly code: string,
    private readonly names: string | undefined,
  ) {}

  get global(): boolean {
    return this.flags.includes("g");
  }

  get ignoreCase(): boolean {
    return this.flags.includes("i");
  }

  get multiline(): boolean {
    return this.flags.includes("m");
  }

  get dotAll(): boolean {
    return this.flags.includes("s");
  }

  get unicode(): boolean {
    return this.flags.includes("u");
  }

  get sticky(): boolean {
    return this.flags.includes("y");
  }

  /** @exact */
  test(text: unknown): boolean {
    resetSteps();
    return this.find(`${text}`) !== undefined;
  }

  /** @exact */
  exec(given: unknown): Captures | null {
    const text = `${given}`;
    resetSteps();
    const found = this.find(text);
    return found === undefined ? null : this.matchOf(text, found);
  }

  toString(): string {
    return `/${this.source}/${this.flags}`;
  }

  copy(): RegExpObject {
    return new RegExpObject(this.source, this.flags, this.code, this.names);
  }

  /** Works like `find`, and moves on after an empty match. */
  findNext(text: string): Uint16Array | undefined {
    const found = this.find(text);
    if (found !== undefined && this.global && found[0] === found[1])
      this.lastIndex = this.after(text, endOf(found));
    return found;
  }

  matchOf(text: string, found: Uint16Array): Captures {
    const match = createMatch(new MatchDetails(startOf(found), text, this.groupsOf(text, found)));
    for (let group = 0; group < this.count(); group++) match.push(captureOf(text, found, group));
    return match;
  }

  indexIn(text: string): number {
    resetSteps();
    const found = search(this.code, text, 0, this.sticky);
    return found === undefined ? -1 : startOf(found);
  }

  /** @exact */
  replaceIn(text: string, replacement: unknown, mustBeGlobal: boolean): string {
    if (mustBeGlobal && !this.global)
      throw new TypeError("String.prototype.replaceAll called with a non-global RegExp argument");
    if (this.global) this.lastIndex = 0;
    // A replacing function may use this object too, so the search goes on in a copy.
    const pattern = this.global ? this.copy() : this;
    resetSteps();
    let result = "";
    let from = 0;
    for (
      let found = pattern.findNext(text);
      found !== undefined;
      found = this.global ? pattern.findNext(text) : undefined
    ) {
      const piece =
        typeof replacement === "function"
          ? replacement(...this.argumentsOf(text, found))
          : this.expand(`${replacement}`, text, found);
      result = `${result}${substring(text, from, startOf(found))}${piece}`;
      from = endOf(found);
    }
    return result + substring(text, from, text.length);
  }

  splitText(text: string, limit: number | undefined): Captures {
    resetSteps();
    const parts: Captures = [];
    if (text === "" && this.indexIn(text) === 0) return parts;
    let from = 0;
    for (let at = 0; at < text.length;) {
      const found = search(this.code, text, at, false);
      if (found === undefined || startOf(found) === text.length) break;
      if (endOf(found) === from) at = this.after(text, at);
      else {
        parts.push(substring(text, from, startOf(found)));
        for (let group = 1; group < this.count(); group++) parts.push(captureOf(text, found, group));
        at = from = endOf(found);
      }
    }
    parts.push(substring(text, from, text.length));
    return limit === undefined ? parts : parts.slice(0, limit >>> 0);
  }

  private find(text: string): Uint16Array | undefined {
    const continues = this.global || this.sticky;
    const from = Math.max(whole(this.lastIndex), 0);
    const found = search(this.code, text, continues ? from : 0, this.sticky);
    if (continues) this.lastIndex = found === undefined ? 0 : endOf(found);
    return found;
  }

  /** The whole match counts as group 0. */
  private count(): number {
    return codeUnitAt(this.code, 1);
  }

  private after(text: string, at: number): number {
    return at + (this.unicode && at < text.length && codePointOf(text, at) > 0xffff ? 2 : 1);
  }

  private groupsOf(text: string, found: Uint16Array): Groups | undefined {
    const { names } = this;
    if (names === undefined) return undefined;
    const groups = Object.create(null);
    let group: u16 = 1;
    for (const name of names.split(",")) {
      if (name !== "") groups[name] = captureOf(text, found, group);
      group++;
    }
    return groups;
  }

  private argumentsOf(text: string, found: Uint16Array): unknown[] {
    const values: unknown[] = [];
    for (let group = 0; group < this.count(); group++) values.push(captureOf(text, found, group));
    values.push(startOf(found));
    values.push(text);
    if (this.names !== undefined) values.push(this.groupsOf(text, found));
    return values;
  }

  /** Replaces $$, $&, $`, $', $1 and $<name> in a template. */
  private expand(template: string, text: string, found: Uint16Array): string {
    let result = "";
    let from: i32 = 0;
    for (let at = template.indexOf("$"); at >= 0; at = template.indexOf("$", from)) {
      result += substring(template, from, at);
      from = at + 2;
      const sign = template.charAt(at + 1);
      const first = digitOf(unitAt(template, at + 1));
      const second = digitOf(unitAt(template, at + 2));
      const isLong = second < 10 && 10 * first + second < this.count();
      const group = isLong ? 10 * first + second : first;
      const groups = sign === "<" && template.includes(">", at) ? this.groupsOf(text, found) : undefined;
      if (sign === "&") result += captureOf(text, found, 0);
      else if (sign === "`") result += substring(text, 0, startOf(found));
      else if (sign === "'") result += substring(text, endOf(found), text.length);
      else if (first < 10 && group > 0 && group < this.count()) {
        result += captureOf(text, found, group) ?? "";
        if (isLong) from++;
      } else if (groups !== undefined) {
        from = template.indexOf(">", at) + 1;
        result += groups[substring(template, at + 2, from - 1)] ?? "";
      } else {
        result += "$";
        if (sign !== "$") from--;
      }
    }
    return result + substring(template, from, template.length);
  }
}

export class MatchCursor extends Cursor {
  private found: Uint16Array | undefined = undefined;
  private isDone = false;
  private steps = 0;

  constructor(
    private readonly pattern: RegExpObject,
    private readonly text: string,
  ) {
    super();
  }

  advance(): boolean {
    resetSteps(this.steps);
    if (!this.isDone) this.found = this.pattern.findNext(this.text);
    this.steps = stepsTaken();
    this.isDone = this.found === undefined;
    return !this.isDone;
  }

  take(): unknown {
    const { found } = this;
    return found && this.pattern.matchOf(this.text, found);
  }
}

export class StringPatterns {
  match(this: string, given: unknown): Captures | null {
    const pattern = patternOf(given);
    if (!pattern.global) return pattern.exec(this);
    pattern.lastIndex = 0;
    resetSteps();
    const all: Captures = [];
    for (let found = pattern.findNext(this); found !== undefined; found = pattern.findNext(this))
      all.push(captureOf(this, found, 0));
    return all.length === 0 ? null : all;
  }

  matchAll(this: string, given: unknown): Cursor {
    const pattern = patternOf(given).copy();
    if (!pattern.global)
      throw new TypeError("String.prototype.matchAll called with a non-global RegExp argument");
    pattern.lastIndex = patternOf(given).lastIndex;
    return new MatchCursor(pattern, this);
  }

  search(this: string, given: unknown): number {
    return patternOf(given).indexIn(this);
  }
}

function patternOf(given: unknown): RegExpObject {
  return given instanceof RegExpObject
    ? given
    : unsupportedKind(given, "A pattern must be a regular expression, not a string");
}

function startOf(found: Uint16Array): number {
  return (found[0] - 1) & 0xffff;
}

function endOf(found: Uint16Array): number {
  return (found[1] - 1) & 0xffff;
}

function captureOf(text: string, found: Uint16Array, group: number): string | undefined {
  const end = found[2 * group + 1] | 0;
  return end === 0 ? undefined : substring(text, (found[2 * group] | 0) - 1, end - 1);
}
