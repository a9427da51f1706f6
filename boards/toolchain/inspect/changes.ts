/** What a version does that another did not, in words that follow its name: "now drives pin 7". */
import type { Overview } from "./inspect.ts";

/** What moves things comes first, since lists are cut short. */
const VERBS = ["drives", "limits", "uses", "claims", "watches", "reads", "stores", "sends"];

/** These callbacks have names that do not say when they run. */
const OCCASIONS: Readonly<Record<string, string>> = {
  edges: "runs when an input pin changes",
  "after() and drivers": "runs on one-shot timers, such as those of drivers",
};

/** Two versions that both drive "some pin" need not drive the same one. */
const CAVEAT = "may differ in pins, addresses or names that the analysis could not determine";

const OUTLINED = "was compared only in outline; `tardi inspect OLD.wasm NEW.wasm` looks closer";

export function changesBetween(before: Overview, after: Overview): string[] {
  const isOutline = before.isOutline || after.isOutline;
  if (!isOutline)
    return [...allChanges(before, after), ...(isExact(before) && isExact(after) ? [] : [CAVEAT])];
  return [...(before.isOutline && after.isOutline ? allChanges : setupChanges)(before, after), OUTLINED];
}

/** An outline has "some pin" where the other analysis has a number. That is no change, so only what setup() touches counts. */
function setupChanges(before: Overview, after: Overview): string[] {
  const [old, fresh] = [factsOf(before), factsOf(after)];
  const sure = ({ entries }: Overview): Set<string> =>
    factsOf({ entries: entries.map((entry, at) => (at === 0 ? entry : { ...entry, touches: [] })) });
  return ranked([...told("now", sure(after), old), ...told("no longer", sure(before), fresh)]);
}

function allChanges(before: Overview, after: Overview): string[] {
  const [old, fresh] = [factsOf(before), factsOf(after)];
  // What a new pin or sensor is connected to would only repeat that it is new.
  const things = thingsOf(after);
  const shared = new Set([...thingsOf(before)].filter((one) => things.has(one)));
  const [oldFlows, freshFlows] = [flowsOf(before, shared), flowsOf(after, shared)];
  return [
    ...ranked([...told("now", fresh, old), ...told("no longer", old, fresh).map(doubted(after))]),
    ...told("now", freshFlows, oldFlows),
    ...told("no longer", oldFlows, freshFlows),
    ...(stackOf(before) === stackOf(after) ? [] : [`needs ${stackOf(after)}, before ${stackOf(before)}`]),
  ];
}

/** An app that stores "some stored value" may still store the one that seems to be gone. */
function doubted({ entries }: Overview): (change: string) => string {
  const vague = entries.flatMap(({ touches }) => touches.filter(({ isExact }) => !isExact));
  return (change) =>
    vague.some(({ verb }) => change.startsWith(`no longer ${verb} `))
      ? `${change}, or the analysis has only lost track of that`
      : change;
}

function told(words: string, facts: ReadonlySet<string>, except: ReadonlySet<string>): string[] {
  return [...facts].filter((fact) => !except.has(fact)).map((fact) => `${words} ${fact}`);
}

function ranked(changes: readonly string[]): string[] {
  const rank = (change: string): number =>
    VERBS.concat("runs").indexOf(change.replace(/^(now|no longer) /, "").split(" ")[0] ?? "");
  return changes.toSorted((a, b) => rank(a) - rank(b));
}

function isExact({ entries }: Overview): boolean {
  return entries.every(({ touches }) => touches.every((touch) => touch.isExact));
}

function factsOf({ entries }: Pick<Overview, "entries">): Set<string> {
  return new Set([
    ...entries.flatMap(({ touches }) => touches.map(({ verb, what }) => `${verb} ${what}`)),
    ...entries.map(
      ({ name }) => OCCASIONS[name] ?? (name.startsWith("every") ? `runs ${name}` : `runs on "${name}"`),
    ),
  ]);
}

function thingsOf({ entries, flows }: Overview): Set<string> {
  const touched = entries.flatMap(({ touches }) => touches.map(({ what }) => what));
  return new Set([...touched, ...flows.flatMap(({ from }) => from)]);
}

function flowsOf({ flows }: Overview, things: ReadonlySet<string>): Set<string> {
  return new Set(
    flows.flatMap(({ from, to }) =>
      from.filter((one) => things.has(one) && things.has(to)).map((one) => `lets ${one} act on ${to}`),
    ),
  );
}

function stackOf({ entries }: Overview): string {
  const most = Math.max(...entries.map(({ stackBytes }) => stackBytes.most ?? Number.POSITIVE_INFINITY));
  return Number.isFinite(most) ? `${most} bytes of stack` : "stack without a bound";
}
