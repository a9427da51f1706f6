/** Finds what the schemas of variables, computed values and conditions cannot express, such as a cycle. */

import type { Value } from "../../../../protocols/messages.generated.ts";
import { LIMITS } from "../../../../protocols/table.ts";
import { dotted, type Path } from "../../../io/yaml/path.ts";
import { hasSelector } from "../../../model/alerts/match.ts";
import { MODEL_VALUES_MAX } from "../../../model/device-model.ts";
import { problemOf } from "../../../model/outside-values.ts";
import type { Computed, Follower, Interlock, Variable } from "../../../model/service/automations.ts";
import { isToggle } from "../../../model/value-answers.ts";
import { acceptedValue, misfitText } from "../../../model/variable-values.ts";
import { compile, expressionProblem } from "../expressions/expression.ts";
import { type Input, keyOfName } from "../expressions/translation.ts";
import { outputOf, typeOf, virtualDeviceOf } from "./computed/entry.ts";
import { declarationOf } from "./variables/config.ts";

export type Add = (path: Path, message: string) => void;
/** Takes a path inside an entry, and words that follow it. It ignores an absent problem. */
export type Report = (path: Path, problem: string | undefined) => void;

const ONLY_VIRTUAL =
  "cannot be combined with device, tag or place; a real device gets only metrics, in which true is 1";

export function checkVariables(all: readonly Variable[], add: Add): void {
  checkEach("variables", all, add, (variable, report) => {
    const { name, initial, step = 1 } = variable;
    const declared = declarationOf(variable);
    const twin = all.find((one) => keyOfName(one.name) === keyOfName(name))?.name;
    if (twin !== name) report(["name"], `is the same as ${twin} in expressions; choose another name`);
    if (name in {}) report(["name"], "is reserved; choose another name");
    if (acceptedValue(declared, initial) === undefined) report(["initial"], misfitText(declared, initial));
    if (step <= 0) report(["step"], "must be above 0");
    for (const key of declared.type === "number" ? [] : ["min", "max", "step", "unit"])
      if (key in variable) report([key], "needs a number as initial, such as 21.5");
  });
}

export function checkInterlocks(all: readonly Interlock[], add: Add): void {
  checkEach("interlocks", all, add, checkCondition);
}

export function checkFollowers(all: readonly Follower[], add: Add): void {
  const outputs = new Set<string>();
  checkEach("outputs", all, add, (entry, report) => {
    const { device, tag, place, state, value = true, otherwise } = entry;
    const isTruth = (one: Value): boolean => typeof one === "boolean" || /^(on|off)$/i.test(String(one));
    checkCondition(entry, report);
    if (otherwise === undefined && !isTruth(value))
      report([], "needs otherwise, because its value is not true or false");
    for (const key of ["otherwise", "ifUnknown"] as const) {
      const other = entry[key] ?? value;
      const isAlike = typeof other === typeof value || (isTruth(other) && isTruth(value));
      report([key], isAlike ? problemOf("state", other) : `must be a value of the output, such as ${value}`);
    }
    const output = JSON.stringify([device, tag, place, keyOfName(state)]);
    if (outputs.has(output))
      report([], `sets ${state} on the same devices as an earlier entry; join the conditions with ||`);
    outputs.add(output);
  });
}

function checkCondition(entry: Follower | Interlock, report: Report): void {
  const { state, value = true } = entry;
  if (!hasSelector(entry)) report([], "needs device, tag or place, to say whose state it sets");
  report(["state"], problemOf(state, true));
  const isFixed = !isToggle(value) && !String(value).includes("{{");
  report(["value"], isFixed ? problemOf("state", value) : "must be a fixed value");
  for (const key of ["while", "until"] as const)
    report([key], entry[key] && expressionProblem(entry[key], "truth", true));
}

export function checkComputed(all: readonly Computed[], add: Add): void {
  const outputs = new Set<string>();
  let isValid = true;
  let states = 0;
  checkEach("computed", all, add, (entry, report) => {
    const { device = virtualDeviceOf(entry), tag, place } = entry;
    const name = outputOf(entry);
    const problem = expressionProblem(entry.formula, typeOf(entry), hasSelector(entry));
    isValid &&= problem === undefined;
    if (problem !== undefined) report(["formula"], problem);
    else if (inputsOf(entry).length === 0) report(["formula"], "is a constant; it needs a value of a device");
    for (const key of hasSelector(entry) ? ["virtualDevice", "state"] : [])
      if (key in entry) report([key], ONLY_VIRTUAL);
    for (const key of ["metric", "scale", "offset", "integrateOver", "everySeconds"])
      if (key in entry && "state" in entry) report([key], "is only for a metric, and this entry is a state");
    const most = LIMITS.METRIC_NAME_BYTES_MAX;
    if (name.length > most)
      report(["name"], `is too long for a metric; add metric, with at most ${most} characters`);
    if ("state" in entry && ++states > MODEL_VALUES_MAX)
      report([], `is beyond the limit of ${MODEL_VALUES_MAX} computed states`);
    const output = JSON.stringify([keyOfName(name), device, tag, place]);
    if (outputs.has(output)) report([], `computes ${name} for the same devices as an earlier entry`);
    outputs.add(output);
  });
  const cycle = isValid ? findCycle(all) : undefined;
  if (cycle?.[0] === undefined) return;
  const report = reportIn(add, "computed", all.indexOf(cycle[0]));
  const names = cycle.map(({ name }) => name).join(" needs ");
  report(["formula"], `has a cycle: ${names}; give the result another name than its inputs`);
}

export function checkEach<Entry extends { readonly name: string }>(
  section: string,
  all: readonly Entry[],
  add: Add,
  check: (entry: Entry, report: Report) => void,
): void {
  const names = new Set<string>();
  for (const [at, entry] of all.entries()) {
    const report = reportIn(add, section, at);
    const advice =
      section === "computed"
        ? `rename it, and add "metric: ${entry.name}" if it gives another device the same metric`
        : "names must be unique";
    if (names.has(entry.name)) report([], `has the same name as another entry; ${advice}`);
    names.add(entry.name);
    check(entry, report);
  }
}

/** Returns the function that reports the problems of one entry. */
export function reportIn(add: Add, section: string, at: number): Report {
  return (inside, problem) => {
    if (problem) add([section, at, ...inside], `${dotted([section, at, ...inside])} ${problem}`);
  };
}

function inputsOf(entry: Computed): readonly Input[] {
  return compile(entry.formula, typeOf(entry)).inputs;
}

/** Tags change while a gateway runs, so any device may have any tag here. */
function mayFeed(writer: Computed, input: Input, reader: Computed): boolean {
  const virtual = virtualDeviceOf(writer);
  if (input.tag !== undefined) return virtual === undefined;
  const read = input.device ?? reader.device;
  return virtual ? virtual === read : read === undefined || (writer.device ?? read) === read;
}

function findCycle(all: readonly Computed[]): readonly Computed[] | undefined {
  const writers = Map.groupBy(all, (entry) => keyOfName(outputOf(entry)));
  const path: Computed[] = [];
  const done = new Set<Computed>();
  const visit = (entry: Computed): boolean => {
    if (done.has(entry)) return false;
    const isRepeated = path.includes(entry);
    path.push(entry);
    if (isRepeated) return true;
    for (const input of inputsOf(entry))
      for (const writer of writers.get(input.key) ?? [])
        if (mayFeed(writer, input, entry) && visit(writer)) return true;
    path.pop();
    done.add(entry);
    return false;
  };
  return all.some(visit) ? path.slice(path.indexOf(path.at(-1) as Computed)) : undefined;
}
