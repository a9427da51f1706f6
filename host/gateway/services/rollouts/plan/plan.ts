/**
 * The plan of a rollout: which devices take a release, what changes for them, which are left out, and what cannot be
 * checked. It is a pure function of what the gateway knows. Equal findings are grouped, so its length depends on how
 * much the devices differ, and not on their number.
 */
import { FINDING_KINDS, type PlanFinding, type RolloutPlan } from "../../../../model/service/rollout-plan.ts";
import { type Note, runs, type Unit } from "./unit.ts";
import { type Terms, type Verdict, verdictOf } from "./verdict.ts";

/** A finding names so many devices, and counts the others. */
export const NAMED_MAX = 20;
/** Of each kind, the findings beyond it become one that counts their devices. */
const FINDINGS_MAX = 40;
const REASONS_MAX = 3;

export interface PlanTerms extends Terms {
  readonly target: string;
  readonly skipUnfit?: boolean | undefined;
}

export interface Plan<One extends Unit> {
  readonly view: RolloutPlan;
  readonly takers: readonly { readonly unit: One; readonly revision: string | undefined }[];
  /** No device takes the release, and the cause is in the devices and not in the request. */
  readonly isUnfit: boolean;
  /** These findings name all their devices, so that each can be struck out when it catches up. */
  readonly leftOut: readonly PlanFinding[];
}

export function planOf<One extends Unit>(units: readonly One[], terms: PlanTerms): Plan<One> {
  const { release, target } = terms;
  const judged = units
    .filter((unit) => !runs(unit, release))
    .map((unit) => ({ unit, ...verdictOf(unit, terms) }));
  const takers = judged
    .filter(({ isLeftOut }) => !isLeftOut)
    .map(({ unit, revision }) => ({ unit, revision }));
  const findings = findingsOf(judged);
  const builds = Array.from(
    Map.groupBy(takers, ({ revision }) => revision),
    ([revision, all]) => ({
      ...(revision !== undefined && { revision }),
      count: all.length,
      devices: all.slice(0, NAMED_MAX).map(({ unit }) => unit.id),
    }),
  );
  const refusal = refusalOf(judged, findings, terms);
  const view = {
    firmware: `${release.name} ${release.version}`,
    target,
    builds: builds.sort((a, b) => (a.revision ?? "").localeCompare(b.revision ?? "")),
    running: units.length - judged.length,
    leftOut: judged.length - takers.length,
    findings,
    ...(refusal !== undefined && { refusal }),
  };
  return {
    view,
    takers,
    leftOut: findingsOf(judged, judged.length).filter(({ kind }) => kind === "left-out"),
    isUnfit: takers.length === 0 && judged.some(({ objection }) => objection === undefined),
  };
}

export function findingsOf(
  judged: readonly { readonly unit: Pick<Unit, "id">; readonly notes: readonly Note[] }[],
  namedMax = NAMED_MAX,
): readonly PlanFinding[] {
  const all = judged.flatMap(({ unit, notes }) => notes.map((note) => ({ device: unit.id, note })));
  const findingOf = (kind: Note["kind"], text: string, some: typeof all): PlanFinding => ({
    kind,
    text,
    count: some.length,
    devices: some
      .slice(0, namedMax)
      .map(({ device, note: { detail } }) => ({ device, ...(detail && { detail }) })),
  });
  return FINDING_KINDS.flatMap((kind) => {
    const ofKind = all.filter(({ note }) => note.kind === kind);
    const groups = [...Map.groupBy(ofKind, ({ note }) => note.text)].sort(
      ([, a], [, b]) => b.length - a.length,
    );
    const shown = groups.slice(0, FINDINGS_MAX).map(([text, some]) => findingOf(kind, text, some));
    const others = new Set(
      groups.slice(FINDINGS_MAX).flatMap(([, some]) => some.map(({ device }) => device)),
    );
    if (others.size === 0) return shown;
    const text = "There are further findings. Plan the update for one of these devices to see its own.";
    return [
      ...shown,
      findingOf(
        kind,
        text,
        Array.from(others, (device) => ({ device, note: { kind, text } })),
      ),
    ];
  });
}

function refusalOf(
  judged: readonly (Verdict & { readonly unit: Unit })[],
  findings: readonly PlanFinding[],
  { release, target, skipUnfit }: PlanTerms,
): string | undefined {
  const firmware = `${release.name} ${release.version}`;
  if (judged.length === 0) return `${target} runs ${firmware} already.`;
  const hasTakers = judged.some(({ isLeftOut }) => !isLeftOut);
  const objected = judged.filter(({ objection }) => objection !== undefined);
  const [first] = objected;
  if (first !== undefined && (hasTakers ? !skipUnfit : objected.length === judged.length)) {
    const more = objected.length > 1 ? ` ${objected.length - 1} more devices cannot be updated either.` : "";
    return `${first.unit.id} ${first.objection}.${more}${hasTakers ? " To update only the others, add --skip-unfit." : ""}`;
  }
  if (hasTakers) return undefined;
  const reasons = findings.slice(0, REASONS_MAX).map(({ text, count, devices: [one] }) => {
    const detail = one?.detail === undefined ? "" : ` (${one.detail})`;
    return `${one?.device}${detail}${count > 1 ? ` and ${count - 1} more` : ""}: ${text}`;
  });
  return `No device can take ${firmware}. ${reasons.join(" ")}`;
}
