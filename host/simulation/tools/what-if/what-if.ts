/**
 * Answers "What if it fails?" for a site: it runs the real gateway in the simulator, and causes each single failure.
 *
 * A gateway must run for an hour before it knows its devices' habits, and a running simulation cannot be copied. So
 * the failures take turns in one simulation. Each is repaired, and the next begins when its alerts have ended. If
 * they do not end, the next failure gets a new simulation. A restart makes the gateway forget some habits, so the
 * trials across a restart come after all others.
 */

import { TardigradeError } from "../../../../protocols/error.ts";
import { nearest } from "../../../../protocols/nearest.ts";
import { isDeviceId } from "../../../../protocols/topic.ts";
import { headlineOf } from "../../../model/alerts/headline.ts";
import { isNotice, isOpen } from "../../../model/alerts/records.ts";
import type { StoredDevice } from "../../../server/export/stored-devices.ts";
import { Sensor } from "../site/devices/vendors.ts";
import { SimulationError } from "../site/world.ts";
import { contactsOf, type Failure, failuresOf } from "./failures.ts";
import { idleRulesOf, unaskedInputsOf } from "./idle-rules.ts";
import { reachesPeople } from "./people.ts";
import { type Population, populate, warmUp } from "./populate.ts";
import { isEngaged, type Reader, readersOf } from "./readers.ts";
import {
  FAILURE_KINDS,
  type FailureKind,
  type Outcome,
  type Report,
  type Row,
  untried,
  VERDICTS,
} from "./report.ts";
import { Trial } from "./trial.ts";
import { TrialSimulation, type TrialSite } from "./trial-site.ts";

const NAMED_MAX = 6;
/** The gateway is down in these failures anyway. */
const RESTARTING: readonly FailureKind[] = ["node", "mains"];
const NO_DEVICE = untried(
  "unknown",
  "Neither a simulation nor the gateway's data has heard from this device.",
  [
    {
      action: "advice",
      text: "Let it report to the gateway, add it to your simulation, or leave it out with --except.",
    },
  ],
);

export interface WhatIfOptions {
  /** Adds the sites, and the devices that have a model. */
  readonly build: (simulation: TrialSimulation) => unknown;
  /** What a real gateway knows. Stand-ins play those of these devices that the site of this name lacks. */
  readonly known?: {
    readonly site: string;
    readonly devices: readonly StoredDevice[];
    readonly cabled: readonly string[];
    /** The devices have all the patience that the gateway has learnt. The default is true. */
    readonly hasPatience?: boolean;
  };
  /** Words that select failures: a kind, a name, a device, or a row's id. Without any, all are selected. */
  readonly only?: readonly string[];
  readonly except?: readonly string[];
  /** Alike failures are tried too. */
  readonly each?: boolean;
  readonly withinMs?: number | undefined;
  readonly onProgress?: (text: string) => void;
}

/** A failure of one site of a simulation. Without `failure`, there is nothing to try. */
interface Candidate extends Pick<Row, "id" | "kind" | "what"> {
  readonly site: TrialSite;
  readonly name: string;
  readonly readers: readonly Reader[];
  readonly failure?: Failure;
  /** The default says that the simulation lacks the device. */
  readonly outcome?: Outcome;
}

interface TrialOptions {
  readonly withinMs: number | undefined;
  /** The site need not recover from it. */
  readonly isLast: boolean;
  readonly isAcrossRestart?: boolean;
}

interface Stage extends AsyncDisposable {
  readonly candidates: readonly Candidate[];
  readonly limits: readonly string[];
}

export async function whatIf(options: WhatIfOptions): Promise<Report> {
  let stage: Stage | undefined = await openStage(options);
  const { limits } = stage;
  const rows: Row[] = [];
  const tryOne = async (id: string, trial: TrialOptions): Promise<Outcome> => {
    stage ??= await openStage(options);
    const { isWell, ...outcome } = await attempt(stage, id, trial);
    if (!isWell) {
      await stage[Symbol.asyncDispose]();
      stage = undefined;
    }
    return outcome;
  };
  try {
    const { withinMs, onProgress } = options;
    const groups = groupsOf(select(stage.candidates, options), options);
    const mayRestart = groups.some(([{ failure }]) => failure && !RESTARTING.includes(failure.kind));
    for (const [at, [{ id, kind, what, site, failure, outcome = NO_DEVICE }, ...alike]] of groups.entries()) {
      onProgress?.(`${at + 1} of ${groups.length}: ${id}`);
      const isLast = !mayRestart && !groups.slice(at + 1).some(([next]) => next.failure);
      const found = failure ? await tryOne(id, { withinMs, isLast }) : outcome;
      rows.push({ id, site: site.name, kind, what, alike: alike.map((one) => one.id), ...found });
    }
    const again = rows.filter(({ kind, verdict }) => verdict === "attended" && !RESTARTING.includes(kind));
    for (const [at, row] of again.entries()) {
      onProgress?.(`${at + 1} of ${again.length}, across a restart: ${row.id}`);
      const found = await tryOne(row.id, {
        withinMs,
        isLast: at === again.length - 1,
        isAcrossRestart: true,
      });
      const reasons = [
        "It is attended only if it happens while the gateway runs. Here it happens during a restart.",
        ...found.reasons,
      ];
      if (found.verdict === "unattended" || found.verdict === "unknown")
        Object.assign(row, { ...found, reasons });
    }
  } finally {
    await stage?.[Symbol.asyncDispose]();
  }
  return { rows: rows.toSorted((a, b) => VERDICTS.indexOf(a.verdict) - VERDICTS.indexOf(b.verdict)), limits };
}

async function attempt(
  { candidates }: Stage,
  id: string,
  { withinMs, isLast, isAcrossRestart = false }: TrialOptions,
): Promise<Outcome & { readonly isWell: boolean }> {
  const { site, failure, readers = [] } = candidates.find((one) => one.id === id) ?? {};
  if (site === undefined || failure === undefined)
    return {
      ...untried("unknown", "The simulation had other devices when it was built again."),
      isWell: true,
    };
  const trial = new Trial(site, failure, readers, withinMs);
  let outcome: Outcome | undefined;
  try {
    outcome = await trial.run({ isAcrossRestart });
    return { ...outcome, isWell: isLast || (await trial.recover()) };
  } catch (error) {
    if (!(error instanceof SimulationError)) throw error;
    const [cause] = error.message.split("\n");
    return { ...(outcome ?? untried("unknown", `The simulation has failed: ${cause}`)), isWell: false };
  }
}

async function openStage({ build, known, onProgress }: WhatIfOptions): Promise<Stage> {
  // The seed is fixed, so that the same site gives the same report.
  const simulation = new TrialSimulation({ seed: 1 });
  const close = (): Promise<void> => {
    simulation.unfinished = 0;
    return simulation.close();
  };
  try {
    onProgress?.("starting the site");
    await build(simulation);
    const { sites } = simulation;
    const populations: Population[] = [];
    for (const site of sites) {
      const isKnown = site.name === known?.site;
      site.standIns.hasPatience = known?.hasPatience ?? true;
      populations.push(await populate(site, isKnown ? known.devices : [], isKnown ? known.cabled : []));
    }
    onProgress?.("letting the gateway learn its devices' habits");
    await warmUp(sites);
    const prefixOf = (site: TrialSite): string => (sites.length > 1 ? `${site.name}/` : "");
    const readers = sites.map(readersOf);
    return {
      candidates: sites.flatMap((site, at) => candidatesOf(site, prefixOf(site), readers[at] ?? [])),
      limits: [
        ...sites.flatMap((site, at) =>
          limitsOf(site, populations[at] as Population, readers[at] ?? []).map((text) =>
            sites.length > 1 ? `At ${site.name}: ${text}` : text,
          ),
        ),
        ...(known?.devices.length && !sites.some(({ name }) => name === known.site)
          ? [`The simulation has no site "${known.site}", so the devices in the data folder were not used.`]
          : []),
        ...sentence([...simulation.leftOut], "These settings were not simulated"),
        "Each failure was tried alone and in one state of the site, while the gateway ran and while it restarted. A sensor that sends plausible but wrong values was not tried.",
      ],
      [Symbol.asyncDispose]: close,
    };
  } catch (error) {
    await close();
    throw error;
  }
}

function candidatesOf(site: TrialSite, prefix: string, readers: readonly Reader[]): readonly Candidate[] {
  const idOf = (kind: string, name: string): string => prefix + (name ? `${kind}:${name}` : kind);
  const tried = failuresOf(site, readers).map((failure) => ({ ...failure, failure }));
  const { devices = [], serial } = site.config;
  const named = [
    ...[...devices, ...site.devices].map(({ id }) => id),
    ...serial.flatMap(({ device }) => device ?? []),
    ...readers.flatMap(({ inputs, targets }) => [...inputs, ...targets].map(({ device }) => device)),
  ];
  const missing = [...new Set(named)]
    .filter(
      (id) =>
        isDeviceId(id) && site.gateway.device(id) === undefined && !tried.some(({ name }) => name === id),
    )
    .map((name) => ({ kind: "device", name, what: `The power fails at ${name}.` }) as const);
  const idle = idleRulesOf(site).map((rule) => ({ kind: "rule", ...rule }) as const);
  return [...idle, ...tried, ...missing].map(({ kind, name, what, ...rest }) => ({
    id: idOf(kind, name),
    kind,
    name,
    what,
    site,
    readers,
    ...("failure" in rest && { failure: rest.failure }),
    ...("outcome" in rest && { outcome: rest.outcome }),
  }));
}

function limitsOf(
  site: TrialSite,
  { standIns, blank }: Population,
  readers: readonly Reader[],
): readonly string[] {
  const { alerts, forward, heartbeat } = site.config;
  const open = site.gateway.alerts().filter((alert) => isOpen(alert) && !isNotice(alert));
  const refused = [...site.standIns.all.values()].flatMap(({ id, problem }) =>
    problem ? `${id} (${problem})` : [],
  );
  const idle = alerts.rules.filter(
    (rule) =>
      !readers.some(({ kind, name, inputs }) => kind === "rule" && name === rule.name && inputs.length > 0),
  );
  return [
    ...unaskedInputsOf(site),
    ...sentence(
      standIns,
      "Stand-ins repeat the last values of these devices, without their apps and their own outputs",
    ),
    ...sentence(blank, "No values are known of these Modbus devices, so their registers hold 0"),
    ...sentence(refused, "These devices could not be played"),
    ...sentence(
      idle.map(({ name }) => name),
      "These rules read no value of any simulated device",
    ),
    ...sentence(
      [
        ...new Set(
          readers.filter((one) => one.kind === "interlock" && isEngaged(site, one)).map(({ name }) => name),
        ),
      ],
      "These interlocks were engaged before anything failed, so it is not known whether a failure engages them",
    ),
    ...sentence(open.map(headlineOf), "These alerts were open before anything failed"),
    ...sentence(
      contactsOf(site),
      "A broken wire of these contacts and pulse meters looks like rest, and was not tried",
    ),
    ...sentence(
      site.devices.flatMap((device) => (device instanceof Sensor ? device.id : [])),
      "A real Zigbee sensor is missed far later than these models of addZigbeeSensor(), so use addZigbeeBridge() for them",
    ),
    ...sentence(
      alerts.receivers.flatMap(({ name }) => (reachesPeople(site.config, name) ? [] : name)),
      "These receivers count as programs, because they have no template and no repeatMinutes",
    ),
    ...(alerts.maintenance?.length ? ["Each failure began when the quiet hours begin."] : []),
    ...(heartbeat
      ? [
          "The heartbeat's watchdog was assumed to tell a person, and to run outside the site unless it has a loopback address.",
        ]
      : []),
    ...(forward ? ["No fleet server was simulated, so its alerts do not count."] : []),
  ];
}

function sentence(names: readonly string[], beginning: string): readonly string[] {
  const more = names.length > NAMED_MAX ? ` and ${names.length - NAMED_MAX} more` : "";
  return names.length === 0 ? [] : [`${beginning}: ${names.slice(0, NAMED_MAX).join(", ")}${more}.`];
}

/** A device may be named like a kind, and then only its row's id selects it. */
function wordsOf({ id, kind, name }: Candidate): readonly string[] {
  const names = [name, ...(kind === "sensor" ? name.split("/", 1) : [])];
  return [id, kind, ...(name ? [`${kind}:${name}`] : []), ...names.filter((one) => one && !isKind(one))];
}

function isKind(word: string): boolean {
  return FAILURE_KINDS.some((kind) => kind === word);
}

function select(all: readonly Candidate[], { only = [], except = [] }: WhatIfOptions): readonly Candidate[] {
  const words = [...new Set(all.flatMap(wordsOf))];
  // A kind that this site lacks may still be left out, so that one command line serves several sites.
  const stray = [...only, ...except.filter((word) => !isKind(word))].find((word) => !words.includes(word));
  if (stray !== undefined) {
    const near = nearest(stray, words);
    const kinds = FAILURE_KINDS.filter((kind) => words.includes(kind)).join(", ");
    throw new TardigradeError(
      "ARGUMENT",
      `This site has no failure "${stray}". ${near ? `Did you mean ${near}? ` : ""}Name a device, a receiver, or one of: ${kinds}.`,
    );
  }
  const isIn = (one: Candidate, list: readonly string[]): boolean =>
    wordsOf(one).some((word) => list.includes(word));
  const selected = all.filter((one) => (only.length === 0 || isIn(one, only)) && !isIn(one, except));
  if (selected.length === 0) throw new TardigradeError("ARGUMENT", "--except leaves no failure to try.");
  return selected;
}

/** A failure that was asked for by its name is always tried itself. */
function groupsOf(
  candidates: readonly Candidate[],
  { each, only = [] }: WhatIfOptions,
): readonly (readonly [Candidate, ...Candidate[]])[] {
  const groups = Map.groupBy(candidates, (one) => {
    const { id, kind, site, failure } = one;
    const isNamed = wordsOf(one).some((word) => only.includes(word) && !isKind(word));
    return each || isNamed || !failure?.likeness ? id : `${site.name} ${kind} ${failure.likeness}`;
  });
  return ([...groups.values()] as [Candidate, ...Candidate[]][]).sort(
    ([a], [b]) => FAILURE_KINDS.indexOf(a.kind) - FAILURE_KINDS.indexOf(b.kind),
  );
}
