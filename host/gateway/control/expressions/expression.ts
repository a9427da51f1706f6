/**
 * Compiles the expressions of alert rules, computed values and automations.
 *
 *   text ─ parser.ts ─► nodes ─ translation.ts ─► terms and inputs ─ program.ts, with the units ─► function
 */
import { parse } from "./parser.ts";
import { type Program, programOf, type Units } from "./program.ts";
import { type Input, type Term, TRIGGER_DEVICE, Translation, type ValueType } from "./translation.ts";

export interface Expression {
  readonly root: Term;
  readonly type: ValueType;
  readonly inputs: readonly Input[];
  readonly comments: readonly string[];
  /** Returns the function that evaluates it. Devices with the same units share one. */
  bind(units: Units): Program;
}

export const EXPRESSION_CHARS_MAX = 1024;
/** Beyond this many expressions, or programs of one expression, a cache starts again. */
const CACHED_MAX = { expressions: 5000, programs: 32 };

const TRIGGERS_WITH = new Map(
  Object.entries({ from: "change or goes", to: "change or goes", seconds: "change or goes", value: "event" }),
);

const compiled = new Map<string, Expression>();

/** Throws an error whose message says what is wrong. */
export function compile(text: string, type: ValueType): Expression {
  return cached(compiled, `${type} ${text}`, CACHED_MAX.expressions, () => {
    if (text.length > EXPRESSION_CHARS_MAX)
      throw new Error(
        `it has more than ${EXPRESSION_CHARS_MAX} characters; move a part into a computed value`,
      );
    const parsed = parse(text);
    const translation = new Translation();
    const root = translation.as(parsed.root, type);
    const programs = new Map<string, Program>();
    const bind = (units: Units): Program =>
      cached(programs, JSON.stringify(units), CACHED_MAX.programs, () => programOf(root, type, units));
    return { root, type, inputs: translation.inputs, comments: parsed.comments, bind };
  });
}

/**
 * Returns what is wrong with an expression, in words that follow the name of its setting. `triggerNames` are
 * the names that may follow `trigger.` there.
 */
export function expressionProblem(
  text: string,
  type: ValueType,
  hasDevice: boolean,
  triggerNames: readonly string[] = [],
): string | undefined {
  try {
    const { inputs } = compile(text, type);
    const stray = inputs.find(({ trigger, device }) =>
      device === TRIGGER_DEVICE
        ? triggerNames.length === 0
        : trigger !== undefined && !triggerNames.includes(trigger),
    );
    const needed = TRIGGERS_WITH.get(stray?.trigger ?? "");
    if (stray && needed && triggerNames.length > 0)
      return `has ${stray.text}, which needs a trigger with ${needed}; otherwise write the value's own name`;
    if (stray !== undefined)
      return triggerNames.length > 0
        ? `has ${stray.text}, which no trigger has; use one of ${triggerNames.join(", ")}`
        : `has ${stray.text}, but nothing has triggered there; use it in an automation's onlyIf or steps`;
    const fleeting = inputs.find(({ clock }) => clock === "random" || clock === "second");
    if (fleeting && triggerNames.length === 0)
      return `has ${fleeting.text}, whose result changes all the time and cannot be watched; use it in an automation's onlyIf or steps`;
    const own = inputs.find(
      (input) => !hasDevice && (isOwn(input) || input.relation) && input.word === undefined,
    );
    return own && `has ${own.text} without a device; add device, tag or place, or write device("ID").NAME`;
  } catch (error) {
    return `is not a valid expression: ${(error as Error).message}`;
  }
}

/** Returns the texts of the inputs that are tested with known(). */
export function guardedIn({ op, args, at = -1 }: Term, inputs: readonly Input[]): readonly string[] {
  return op === "known" ? [inputs[at]?.text ?? ""] : args.flatMap((one) => guardedIn(one, inputs));
}

export function isOwn({ device, tag, clock, trigger }: Input): boolean {
  return (device ?? tag ?? clock ?? trigger) === undefined;
}

function cached<Made>(cache: Map<string, Made>, key: string, most: number, make: () => Made): Made {
  const known = cache.get(key);
  if (known !== undefined) return known;
  const made = make();
  if (cache.size >= most) cache.clear();
  cache.set(key, made);
  return made;
}
