/** What a version does that another did not, in words that follow its name: "now drives pin 7". */
import type { Inspection } from "./inspect.ts";

/** What moves things comes first, since lists are cut short. */
const VERBS = ["drives", "limits", "uses", "claims", "watches", "reads", "stores", "sends"];

/** These callbacks have names that do not say when they run. */
const OCCASIONS: Readonly<Record<string, string>> = {
  edges: "runs when an input pin changes",
  "after() and drivers": "runs on one-shot timers, such as those of drivers",
};

/** Two versions that both drive "some pin" need not drive the same one. */
const CAVEAT = "may differ in pins, addresses or names that the analysis could not determine";

export function changesBetween(before: Inspection, after: Inspection): string[] {
  const [old, fresh] = [factsOf(before), factsOf(after)];
  // What a new pin or sensor is connected to would only repeat that it is new.
  const things = thingsOf(after);
  const shared = new Set([...thingsOf(before)].filter((one) => things.has(one)));
  const [oldFlows, freshFlows] = [flowsOf(before, shared), flowsOf(after, shared)];
  const told = (words: string, facts: ReadonlySet<string>, except: ReadonlySet<string>) =>
    [...facts].filter((fact) => !except.has(fact)).map((fact) => `${words} ${fact}`);
  const rank = (change: string) =>
    VERBS.concat("runs").indexOf(change.replace(/^(now|no longer) /, "").split(" ")[0] ?? "");
  return [
    ...[...told("now", fresh, old), ...told("no longer", old, fresh)].sort((a, b) => rank(a) - rank(b)),
    ...told("now", freshFlows, oldFlows),
    ...told("no longer", oldFlows, freshFlows),
    ...(stackOf(before) === stackOf(after) ? [] : [`needs ${stackOf(after)}, before ${stackOf(before)}`]),
    ...(isExact(before) && isExact(after) ? [] : [CAVEAT]),
  ];
}

function isExact({ entries }: Inspection): boolean {
  return entries.every(({ touches }) => touches.every((touch) => touch.isExact));
}

function factsOf({ entries }: Inspection): Set<string> {
  return new Set([
    ...entries.flatMap(({ touches }) => touches.map(({ verb, what }) => `${verb} ${what}`)),
    ...entries.map(
      ({ name }) => OCCASIONS[name] ?? (name.startsWith("every") ? `runs ${name}` : `runs on "${name}"`),
    ),
  ]);
}

function thingsOf({ entries, flows }: Inspection): Set<string> {
  const touched = entries.flatMap(({ touches }) => touches.map(({ what }) => what));
  return new Set([...touched, ...flows.flatMap(({ from }) => from)]);
}

function flowsOf({ flows }: Inspection, things: ReadonlySet<string>): Set<string> {
  return new Set(
    flows.flatMap(({ from, to }) =>
      from.filter((one) => things.has(one) && things.has(to)).map((one) => `lets ${one} act on ${to}`),
    ),
  );
}

function stackOf({ entries }: Inspection): string {
  const most = Math.max(...entries.map(({ stackBytes }) => stackBytes.most ?? Number.POSITIVE_INFINITY));
  return Number.isFinite(most) ? `${most} bytes of stack` : "stack without a bound";
}
