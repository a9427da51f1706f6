/**
 * Resolves the names and functions of a parsed expression, checks its types, and lists the values that it
 * reads. Only what is listed here passes, so there are no loops, no patterns and no strings that grow.
 */

import type { Value } from "../../../../protocols/messages.generated.ts";
import { nearest } from "../../../../protocols/nearest.ts";
import { secondsOf } from "../../../core/durations.ts";
import { shortFormOf } from "../../../model/metric-names.ts";
import {
  AGGREGATES,
  type Aggregate,
  CLOCKS,
  type ClockKind,
  FOREIGN_FUNCTIONS,
  FUNCTIONS,
  MATH,
  numberOf,
  SITE_DEVICE,
  STRING_TESTS,
  TESTING_AGGREGATES,
  WINDOW_DAYS_MAX,
  WINDOWS,
  type WindowKind,
  wordOfClock,
} from "./functions.ts";
import { NODES_MAX, type Node, TOO_MANY_NODES } from "./parser.ts";
import { hoursIn, TIME_OF_DAY } from "./quantities.ts";

/** "seconds" is a number, which is converted if it has another unit of time. */
export type ValueType = "number" | "seconds" | "truth" | "string" | "any";

/** Something that an expression reads. A value without `device` and `tag` is one of the rule's own device. */
export interface Input {
  /** As the user has written it. */
  readonly text: string;
  /** The result of keyOfName(). It is empty for what is neither a metric nor a state. */
  readonly key: string;
  readonly device?: string;
  readonly tag?: string;
  /** It reads only the tag's member that is inside the rule's own device, or around it. */
  readonly relation?: (typeof RELATIONS)[number];
  /** If the device has a metric and a state of that name, this is the state. */
  readonly prefersState?: boolean;
  /** What a name such as `on` means if the device has no value of that name. */
  readonly word?: Value;
  readonly aggregate?: Aggregate;
  /** The condition that an aggregate applies to each member of the tag, which is the term's only input. */
  readonly each?: Term;
  readonly window?: { readonly kind: WindowKind; readonly spanMs: number };
  /** It is since(). The list has the times that it is compared with, at which the result can change. */
  readonly sinceMs?: number[];
  readonly clock?: ClockKind;
  readonly isOnline?: boolean;
  readonly isLabel?: boolean;
  /** The NAME of `trigger.NAME`. */
  readonly trigger?: string;
}

/** A checked node. Names have become the operators `input` and `known`, and `==` has become `in`. */
export interface Term extends Node {
  readonly type: ValueType;
  readonly args: readonly Term[];
  /** The position of its input. */
  readonly at?: number;
}

/** The `device` of an input such as `device(trigger.device).NAME`. No device can have this id. */
export const TRIGGER_DEVICE = "(trigger.device)";

const RELATIONS = ["inside", "around"] as const;
const TYPE_WORDS = {
  number: "a number",
  seconds: "a number",
  truth: "true or false",
  string: "a string",
  any: "a value",
};
const WORDS = new Map<string, Value>([
  ...Object.entries({ on: true, off: false, true: true, false: false }),
  ...["open", "closed", "yes", "no"].map((word) => [word, word] as const),
]);

/** Names match in any case, `water_leak` also finds `water-leak`, and a long name equals its form with a hash. */
export function keyOfName(name: string): string {
  return shortFormOf(name.toLowerCase().replaceAll("_", "-"));
}

/** Its methods throw errors whose messages are for the user. */
export class Translation {
  readonly inputs: Input[] = [];
  /** The condition inside an aggregate may name a tag. */
  #isOfMember = false;
  #terms = 0;
  /** The position of the input of each call of random(). */
  readonly #draws = new Map<Node, number>();

  as(node: Node, wanted: ValueType): Term {
    if (node.op === "?:") return this.#choice(node, wanted);
    const isNumber = wanted === "number" || wanted === "seconds";
    const term = this.#translate(isNumber ? unquoted(node) : node);
    const { type, text } = term;
    if (type === wanted || wanted === "any" || type === "any" || (isNumber && type !== "string")) return term;
    const remedy = wanted === "truth" ? `compare it, as in x == ${text}` : "write a name without quotes";
    throw new Error(`${text} is ${TYPE_WORDS[type]}, but ${TYPE_WORDS[wanted]} is needed there; ${remedy}`);
  }

  #translate(node: Node, more: Partial<Input> = {}): Term {
    // The middle of `a < b < c` is translated twice, which nesting would multiply.
    this.#terms += 1;
    if (this.#terms > 2 * NODES_MAX) throw new Error(TOO_MANY_NODES);
    const { op, text, args, name = "", value } = node;
    const named = namedIn(node);
    if (named?.tag !== undefined && !named.relation && !this.#isOfMember)
      throw new Error(`${text} stands for several values; put it into one of ${AGGREGATES.join(", ")}`);
    if (named) return this.#input({ ...named, ...(/^(true|false)$/i.test(text) && wordIn(node)), ...more });
    switch (op) {
      case "literal": {
        const type = typeof value === "boolean" ? "truth" : typeof value === "string" ? "string" : "number";
        return { ...node, args: [], type: value === null ? "any" : type };
      }
      case "?:":
        return this.#choice(node, "any");
      case "!":
        // Settings with `! abs(x)` have always loaded, because YAML dropped the sign.
        return this.#over(node, text.startsWith("! ") ? "any" : "truth", "truth");
      case "&&":
      case "||":
        return this.#over(node, "truth", "truth");
      case "<":
      case "<=":
      case ">":
      case ">=":
        return this.#compared(this.#over(node, "number", "truth"));
      case "==":
        return this.#among(node, args);
      case "!=":
        return { op: "!", text, args: [this.#among(node, args)], type: "truth" };
      case "in":
        if (args[1]?.op !== "list") throw new Error('"in" needs a list; write one such as ["sat", "sun"]');
        return this.#among(node, [args[0] as Node, ...args[1].args]);
      case "call":
        return this.#call(node, spelled(name, FUNCTIONS));
      case "method":
        if (STRING_TESTS.has(spelled(name, STRING_TESTS.keys())) && args.length === 2)
          return this.#over({ ...node, name: spelled(name, STRING_TESTS.keys()) }, "string", "truth");
        throw new Error(
          FUNCTIONS.includes(name)
            ? `.${name}() is not available; write ${name}(...) on its own`
            : `.${name}() is not available; a string has ${[...STRING_TESTS.keys()].join(", ")}, each with one argument`,
        );
      case "list":
        throw new Error(`${text} is a list; use it as in x in ${text}`);
      case "member":
        throw new Error(
          isOneOf(CLOCKS, name)
            ? `${text} is not a value; write ${name}()`
            : `${text} is not a value; write another device's value as device("ID").NAME`,
        );
      default:
        if (op === "-") refuseHyphen(node);
        return this.#over(node, "number", "number");
    }
  }

  #over(node: Node, operands: ValueType, type: ValueType): Term {
    return { ...node, type, args: node.args.map((one) => this.as(one, operands)) };
  }

  #choice(node: Node, wanted: ValueType): Term {
    const [test, ...branches] = node.args as [Node, Node, Node];
    const condition = this.as(test, "truth");
    const areWords = branches.every(wordIn);
    const terms = branches.map((one) =>
      areWords ? this.#translate(one, wordIn(one)) : this.as(one, wanted),
    );
    return { ...node, type: wanted, args: [condition, ...terms] };
  }

  #among({ text }: Node, nodes: readonly Node[]): Term {
    const isConstant = ({ op }: Node): boolean => op === "literal";
    const isSwapped = nodes.length === 2 && isConstant(nodes[0] as Node);
    const [subject, ...others] = (isSwapped ? nodes.toReversed() : nodes) as [Node, ...Node[]];
    const prefersState = others.some(
      (one) => wordIn(one) || typeof one.value === "boolean" || typeof unquoted(one).value === "string",
    );
    const first = this.#translate(subject, prefersState ? { prefersState } : {});
    if (first.op === "input" && others.length === 1 && others[0]?.value === null)
      return { op: "!", text, type: "truth", args: [{ ...first, op: "known", type: "truth" }] };
    const clock = this.inputs[first.at ?? -1]?.clock;
    const rest = others.map((one) => {
      const word = clock && wordOfClock(clock, one.op === "name" ? one.text : one.value);
      if (word !== undefined)
        return this.#translate(isConstant(one) ? { ...one, value: word } : one, { word });
      const meant = wordIn(one)?.word;
      if (meant !== undefined && one.text === subject.text)
        return this.#translate({ ...one, op: "literal", value: meant });
      return this.#translate(clock ? unquoted(one) : one, isConstant(subject) ? {} : wordIn(one));
    });
    return this.#compared({ op: "in", text, type: "truth", args: [first, ...rest] });
  }

  #compared(term: Term): Term {
    const inputs = term.args.map(({ at = -1 }) => this.inputs[at]);
    const hasTimeOfDay = (one: Term): boolean =>
      one.unit === TIME_OF_DAY || /^sun(rise|set)\(\)/.test(one.text);
    if (inputs.some((one) => one?.clock === "now") && term.args.some(hasTimeOfDay))
      throw new Error("now() counts the seconds since 1970; compare a time of day with hour()");
    for (const { value, unit } of term.args)
      if (typeof value === "number")
        for (const one of inputs)
          one?.sinceMs?.push(Math.round(value * (unit === TIME_OF_DAY ? 3_600_000 : 1000)));
    return term;
  }

  #input(input: Input): Term {
    const known = this.inputs.findIndex(
      ({ text, prefersState, word }) =>
        text === input.text && prefersState === input.prefersState && word === input.word,
    );
    const at = known < 0 ? this.inputs.push(input) - 1 : known;
    return { op: "input", text: input.text, args: [], type: "any", at };
  }

  #call(node: Node, name: string): Term {
    const { text, args } = node;
    const [first, second] = args;
    const named = first && namedIn(first);
    const isSingle = named !== undefined && named.key !== "" && named.tag === undefined;
    const misused = (example: string): Error =>
      new Error(`${text} is not a valid use of ${name}; write ${name}${example}`);
    if (named?.relation && (isOneOf(WINDOWS, name) || name === "since"))
      throw new Error(
        `${named.text} can be another device at each time; make it a computed value, and use ${name} on that`,
      );
    if (isOneOf(AGGREGATES, name) && named?.tag !== undefined && second === undefined)
      return this.#input({ ...named, text, aggregate: name });
    if (isOneOf(TESTING_AGGREGATES, name) && first && !second) {
      const inner = new Translation();
      inner.#isOfMember = true;
      inner.#terms = this.#terms;
      const each = inner.as(first, "truth");
      this.#terms = inner.#terms;
      const [member, extra] = inner.inputs.filter(({ word }) => word === undefined);
      if (member?.tag === undefined || member.aggregate || extra)
        throw misused('(tag("room").temperature > 25), with one tag and fixed limits');
      return this.#input({ ...member, text, aggregate: name, each: ofOneInput(each, inner.inputs) });
    }
    if (MATH.has(name)) return this.#math({ ...node, name });
    if (isOneOf(WINDOWS, name)) {
      const span = second && unquoted(second);
      const spanMs = span?.unit === "s" ? Math.round(Number(span.value) * 1000) : 0;
      if (!isSingle || args.length !== 2 || spanMs < 1000 || spanMs > WINDOW_DAYS_MAX * 86_400_000)
        throw misused(`(temperature, 10m), with a time from 1s to ${WINDOW_DAYS_MAX}d`);
      return this.#input({ ...named, text, window: { kind: name, spanMs } });
    }
    if (name === "random") {
      if (first && args.length !== 2) throw misused("() or random(1, 6)");
      return this.#random(node);
    }
    if ((name === "time" || name === "date") && first) {
      if (second || typeof first.value === "string")
        throw misused(`() or ${name}(site.deadline), without a format`);
      return { ...this.#over(node, "number", "any"), op: name };
    }
    if (isOneOf(CLOCKS, name)) {
      if (first !== undefined) throw misused("()");
      return this.#input({ text, key: "", clock: name });
    }
    if (name === "since") {
      if (!isSingle || second) throw misused("(door), with the name of one value");
      return this.#input({ ...named, text, prefersState: true, sinceMs: [] });
    }
    if (name === "online" || name === "label") {
      const device = argumentOf(node, name) ?? argumentOf(first, "device");
      if (second || (first && !device))
        throw misused(`() or ${name}("ID")${name === "label" ? ", or use labels() for a tag" : ""}`);
      const kind = name === "online" ? { isOnline: true } : { isLabel: true };
      return this.#input({ text, key: "", ...kind, ...(device && { device }) });
    }
    if (name === "known") {
      const term = first && !second ? this.#translate(first) : undefined;
      if (term?.op !== "input") throw misused("(temperature)");
      return { ...term, op: "known", text, type: "truth" };
    }
    if (isOneOf(AGGREGATES, name)) throw misused('(tag("meter").power)');
    if (FUNCTIONS.includes(name))
      throw misused(/^(value|state)$/.test(name) ? '("pm2.5")' : '("meter").power');
    const near = nearest(name, FUNCTIONS);
    const remedy = near ? `did you mean ${near}?` : `use one of ${FUNCTIONS.join(", ")}`;
    throw new Error(`there is no function ${name}; ${FOREIGN_FUNCTIONS.get(name) ?? remedy}`);
  }

  #random(node: Node): Term {
    const text = "random()";
    const at = this.#draws.get(node) ?? this.inputs.push({ text, key: "", clock: "random" }) - 1;
    this.#draws.set(node, at);
    const draw: Term = { op: "input", text, args: [], type: "number", at };
    const call = this.#over(node, "number", "number");
    return node.args.length === 0 ? draw : { ...call, name: "random", args: [...call.args, draw] };
  }

  #math(node: Node): Term {
    const { name = "", text, args } = node;
    const count = MATH.get(name)?.length ?? 0;
    const hasComma = /\d,\d/.test(text);
    const most = name === "round" ? 2 : /^(min|max)$/.test(name) && !hasComma ? NODES_MAX : count;
    if (args.length >= count && args.length <= most) return this.#over(node, "number", "number");
    const example = `${name}(${["x", "y", "z"].slice(0, count).join(", ")})`;
    throw new Error(
      `${name} takes ${count === 1 ? "one number" : `${count} numbers`}; write ${hasComma ? "decimals with a point, and a space after each comma" : example}`,
    );
  }
}

function namedIn(node: Node): Input | undefined {
  const { op, text, name, args } = node;
  const [owner] = args;
  if (op === "call" && name === "state" && owner && args.length === 1) {
    const quoted = argumentOf(node, name);
    const inner = quoted === undefined ? namedIn(owner) : { key: keyOfName(quoted) };
    return inner && { ...inner, text, prefersState: true };
  }
  const own = op === "name" ? name : argumentOf(node, "value");
  if (own !== undefined) return { text, key: keyOfName(own) };
  if (op !== "member" || !name) return undefined;
  if (owner?.text === "trigger") return { text, key: "", trigger: name };
  const device = owner?.text === "site" ? SITE_DEVICE : argumentOf(owner, "device");
  const relation = RELATIONS.find((one) => argumentOf(owner, one));
  const tag = argumentOf(owner, relation ?? "tag");
  if ((device ?? tag) === undefined) return undefined;
  return {
    text,
    key: keyOfName(name),
    ...(device && { device }),
    ...(tag && { tag }),
    ...(relation && { relation }),
  };
}

function wordIn({ op, text }: Node): { readonly word: Value } | undefined {
  const word = op === "name" ? WORDS.get(text.toLowerCase()) : undefined;
  return word === undefined ? undefined : { word };
}

/** Makes the words of a member's condition literals, so that only the member is left to read. */
function ofOneInput(term: Term, inputs: readonly Input[]): Term {
  const { at, ...rest } = term;
  if (at === undefined) return { ...term, args: term.args.map((one) => ofOneInput(one, inputs)) };
  const value = inputs[at]?.word;
  return value === undefined ? { ...term, at: 0 } : { ...rest, op: "literal", value };
}

/** Returns a string such as "5", "07:30" or "5m" as the number that it spells. */
function unquoted(node: Node): Node {
  const { value } = node;
  if (typeof value !== "string" || !/^-?\d/.test(value)) return node;
  if (hoursIn(value) >= 0) return { ...node, value: hoursIn(value), unit: TIME_OF_DAY };
  if (secondsOf(value) >= 0) return { ...node, value: secondsOf(value), unit: "s" };
  return Number.isFinite(numberOf(value)) ? { ...node, value: numberOf(value) } : node;
}

/** Many names have a hyphen, and `dew-point` would silently be a subtraction. */
function refuseHyphen({ text, args }: Node): void {
  const [left, right] = args as [Node, Node];
  const [before] = /\b[a-z_]\w*$/i.exec(left.text) ?? [];
  const [after] = /^\w+/.exec(right.text) ?? [];
  if (before && after && text === `${left.text}-${right.text}`)
    throw new Error(
      `${before}-${after} is ambiguous; write ${before}_${after} for a name, or ${before} - ${after} to subtract`,
    );
}

function argumentOf(node: Node | undefined, name: string): string | undefined {
  if (node?.op !== "call" || node.name !== name || node.args.length !== 1) return undefined;
  const { text, value } = node.args[0] as Node;
  if (text === "trigger.device" && ["device", "online", "label"].includes(name)) return TRIGGER_DEVICE;
  return typeof value === "string" && value !== "" ? value : undefined;
}

/** A function may be typed in any case, and with underscores. */
function spelled(name: string, names: Iterable<string>): string {
  return [...names].find((one) => one.toLowerCase() === name.toLowerCase().replaceAll("_", "")) ?? name;
}

function isOneOf<const Name extends string>(names: readonly Name[], name: string): name is Name {
  return names.some((one) => one === name);
}
