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
export type Report = (path: Path, problem: string | false | undefined) => void;

export function checkVariables(all: readonly Variable[], add: Add): void {
  checkEach("variables", all, add, (variable, report) => {
    const { name, initial, step = 1 } = variable;
    const declared = declarationOf(variable);
    const twin = all.find((one) => keyOfName(one.name) === keyOfName(name))?.name;
    report(["name"], twin !== name && `is the same as ${twin} in expressions; choose another name`);
    report(["name"], name in {} && "is reserved; choose another name");
    report(["initial"], acceptedValue(declared, initial) === undefined && misfitText(declared, initial));
    report(["step"], step <= 0 && "must be above 0");
    for (const key of ["min", "max", "step", "unit"])
      report(
        [key],
        key in variable && declared.type !== "number" && "needs a number as initial, such as 21.5",
      );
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
    report(
      [],
      otherwise === undefined && !isTruth(value) && "needs otherwise, because its value is not true or false",
    );
    for (const key of ["otherwise", "ifUnknown"] as const) {
      const other = entry[key] ?? value;
      const isAlike = typeof other === typeof value || (isTruth(other) && isTruth(value));
      report([key], isAlike ? problemOf("state", other) : `must be a value of the output, such as ${value}`);
    }
    const output = JSON.stringify([device, tag, place, keyOfName(state)]);
    report(
      [],
      outputs.has(output) &&
        `sets ${state} on the same devices as an earlier entry; join the conditions with ||`,
    );
    outputs.add(output);
  });
}

function checkCondition(entry: Follower | Interlock, report: Report): void {
  const { state, value = true } = entry;
  report([], !hasSelector(entry) && "needs device, tag or place, to say whose state it sets");
  report(["state"], problemOf(state, true));
  report(
    ["value"],
    isToggle(value) || String(value).includes("{{") ? "must be a fixed value" : problemOf("state", value),
  );
  for (const key of ["while", "until"] as const)
    report([key], entry[key] && expressionProblem(entry[key], "truth", true));
}

export function checkComputed(all: readonly Computed[], add: Add): void {
  const outputs = new Set<string>();
  let [isValid, states] = [true, 0];
  checkEach("computed", all, add, (entry, report) => {
    const problem = expressionProblem(entry.formula, typeOf(entry), hasSelector(entry));
    isValid &&= problem === undefined;
    report(
      ["formula"],
      problem ?? (inputsOf(entry).length === 0 && "is a constant; it needs a value of a device"),
    );
    for (const key of ["virtualDevice", "state"])
      report(
        [key],
        key in entry &&
          hasSelector(entry) &&
          "cannot be combined with device, tag or place; a real device gets only metrics, in which true is 1",
      );
    for (const key of ["metric", "scale", "offset", "integrateOver", "everySeconds"])
      report([key], key in entry && "state" in entry && "is only for a metric, and this entry is a state");
    report(
      ["name"],
      outputOf(entry).length > LIMITS.METRIC_NAME_BYTES_MAX &&
        `is too long for a metric; add metric, with at most ${LIMITS.METRIC_NAME_BYTES_MAX} characters`,
    );
    report(
      [],
      "state" in entry &&
        ++states > MODEL_VALUES_MAX &&
        `is beyond the limit of ${MODEL_VALUES_MAX} computed states`,
    );
    const output = JSON.stringify([
      keyOfName(outputOf(entry)),
      entry.device ?? virtualDeviceOf(entry),
      entry.tag,
      entry.place,
    ]);
    report([], outputs.has(output) && `computes ${outputOf(entry)} for the same devices as an earlier entry`);
    outputs.add(output);
  });
  const cycle = isValid ? findCycle(all) : undefined;
  if (cycle?.[0] === undefined) return;
  const [path, names] = [["computed", all.indexOf(cycle[0]), "formula"], cycle.map(({ name }) => name)];
  add(
    path,
    `${dotted(path)} has a cycle: ${names.join(" needs ")}; give the result another name than its inputs`,
  );
}

export function checkEach<Entry extends { readonly name: string }>(
  section: string,
  all: readonly Entry[],
  add: Add,
  check: (entry: Entry, report: Report) => void,
): void {
  const names = new Set<string>();
  for (const [at, entry] of all.entries()) {
    const report: Report = (inside, problem) => {
      if (problem) add([section, at, ...inside], `${dotted([section, at, ...inside])} ${problem}`);
    };
    report([], names.has(entry.name) && "has the same name as another entry; names must be unique");
    names.add(entry.name);
    check(entry, report);
  }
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
  const [path, done] = [[] as Computed[], new Set<Computed>()];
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
