/**
 * Tests that let busy code take a quicker way with values that inference knows little about. Both ways of
 * each test give the same result.
 */
import type { Body } from "../../infer/body.ts";
import { isBusy } from "../../infer/economy.ts";
import { FRACTION, isOnly, NUMBER, restrict, USUAL_FRACTION, without } from "../../infer/inferred.ts";
import { areLikelyWhole, floatOf, isBoxed, type Value, withType } from "../../infer/values.ts";

type Way = (...values: Value[]) => Value;

/**
 * A value from JSON can be of any kind, whatever its declared type says. `general` calls the library for it,
 * and `quick` gets only numbers.
 */
export function withQuickPath(body: Body, given: readonly Value[], quick: Way, general: Way): Value {
  if (body.world.program.savesFlash || !given.every(({ type }) => type.kinds & NUMBER))
    return general(...given);
  // The library's result has the fractions of all its callers.
  const foreign = given.some(({ type }) => type.kinds & USUAL_FRACTION) ? 0 : USUAL_FRACTION;
  const slow: Way = (...values) => {
    const result = general(...values);
    return { ...result, type: without(result.type, foreign) };
  };
  if (!given.some((value) => expectsNumber(body, value))) return slow(...given);
  const values = given.map((value) => body.hold(value));
  const tests = values.filter(({ type }) => !isOnly(type, NUMBER)).map(({ code }) => `$.isNumber(${code})`);
  return body.select(
    body.test(`(${tests.join(" && ")})`),
    () => quick(...values.map((value) => withType(value, restrict(value.type, NUMBER)))),
    () => body.rarely(() => slow(...values)),
  );
}

/** Whether busy code has a value that can be any number, but also something else. */
export function expectsNumber(body: Body, { type }: Value): boolean {
  return (type.kinds & FRACTION) !== 0 && !isOnly(type, NUMBER) && isBusy(body);
}

/**
 * Computes with numbers that may be unknown. Tags would box a fraction after each step, so a whole formula
 * forks once: it takes tags if its unknown numbers are integers, and doubles otherwise.
 */
export function forked(body: Body, operands: readonly Value[], compute: Way): Value {
  const tests = integerTests(body, operands);
  const result = compute(...operands.map(unforked));
  if (tests.length === 0 || result.representation !== "tagged") return result;
  const code = forkCode(tests, result.code, `$.boxNumber(${floatOf(result)})`);
  return { ...result, code, fork: { tests, box: result.code } };
}

/** Returns the same number, computed with tags alone. */
export function unforked(value: Value): Value {
  return value.fork && isBoxed(value) ? { ...value, code: value.fork.box, fork: undefined } : value;
}

/** Returns a test for each unknown number that the values are computed from, if the code is busy. */
export function integerTests(body: Body, values: readonly Value[]): readonly string[] {
  if (!areLikelyWhole(...values)) return [];
  const tests = values.flatMap((value) => {
    const { type, fork, operand = value.code } = value;
    const isUnknown = type.kinds & FRACTION && isBoxed(value) && /^[\w$]+$/.test(operand);
    return fork?.tests ?? (isUnknown ? `$.isInteger(${operand})` : []);
  });
  return tests.length > 0 && isBusy(body) ? [...new Set(tests)] : [];
}

export function forkCode(tests: readonly string[], withTags: string, withDoubles: string): string {
  return tests.length === 0 ? withTags : `(${tests.join(" && ")} ? ${withTags} : ${withDoubles})`;
}
