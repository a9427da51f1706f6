/** `tardi why`, `topology`, `forecast`, `odd` and `tuning`. */
import { TardigradeError } from "../../../protocols/error.ts";
import { systemClock } from "../../io/clock.ts";
import {
  type Cause,
  changeText,
  type ForecastQuery,
  nameOfPart,
  type Outlook,
  type Part,
  tuningText,
} from "../../model/service/insight.ts";
import { age, dim, print, printJson, table } from "../../terminal/output.ts";
import { type SiteOptions, withBridge } from "../site/site-commands.ts";

/** A small node tests its models for so long. */
const LEARNING = { timeoutMs: 120_000 };
const CHANGES_SHOWN = 15;
const NAMES_SHOWN = 4;

const ago = (timeMs: number): string => `${age(systemClock().wallMs() - timeMs)} ago`;

export async function whyCommand(id: string, options: SiteOptions): Promise<void> {
  const answers = await withBridge(options, async (bridge) => {
    const alerts = await bridge.request("alerts", {});
    const ids =
      id === "" ? alerts.filter(({ clearedMs }) => clearedMs === undefined).map((one) => one.id) : [id];
    const told: { alert: string; causes: readonly Cause[] }[] = [];
    for (const alert of ids) told.push({ alert, causes: await bridge.request("causes", { alert }) });
    return told;
  });
  if (options.json) return printJson(answers);
  if (answers.length === 0) print("No alert is open.");
  for (const { alert, causes } of answers) {
    print(alert);
    for (const { cause, share, evidence, disproof } of causes)
      print(
        `${`${Math.round(100 * share)} %`.padStart(7)}  ${cause}\n         ${evidence} ${dim(`Ruled out if: ${disproof}`)}`,
      );
  }
}

export async function topologyCommand(options: SiteOptions): Promise<void> {
  const topology = await withBridge(options, (bridge) => bridge.request("topology", {}));
  if (options.json) return printJson(topology);
  const keyOf = ({ id, state, needs }: Part): string => (id.startsWith("device:") ? `${state} ${needs}` : id);
  const rows = [...Map.groupBy(topology.parts, keyOf).values()].map((alike) => {
    const names = alike.slice(0, NAMES_SHOWN).map(({ id }) => nameOfPart(id));
    const more = alike.length > NAMES_SHOWN ? ` and ${alike.length - NAMES_SHOWN} more` : "";
    return [names.join(", ") + more, alike[0]?.state ?? "", alike[0]?.needs.map(nameOfPart).join(", ") ?? ""];
  });
  print(table(["part", "state", "depends on"], rows));
  const changes = topology.changes
    .slice(0, CHANGES_SHOWN)
    .map((change) => [ago(change.timeMs), changeText(change)]);
  if (changes.length > 0) print(`\n${table(["when", "what changed"], changes)}`);
}

export async function forecastCommand(
  device: string | undefined,
  metric: string | undefined,
  options: SiteOptions & Pick<ForecastQuery, "above" | "below">,
): Promise<void> {
  const { above, below } = options;
  if (metric === undefined && (device ?? above ?? below) !== undefined)
    throw new TardigradeError(
      "ARGUMENT",
      "Name a device and its metric: tardi forecast tank-1 level --below 10.",
    );
  const answer = await withBridge<Outlook | readonly Outlook[]>(options, (bridge) =>
    device === undefined || metric === undefined
      ? bridge.request("outlook", {}, LEARNING)
      : bridge.request("forecast", { device, metric, above, below }, LEARNING),
  );
  if (options.json) return printJson(answer);
  for (const one of [answer].flat())
    print(
      `${nameOfPart(one.part)}, ${one.metric}: ${one.verdict}${one.method ? `\n  ${dim(one.method)}` : ""}`,
    );
}

export async function oddCommand(options: SiteOptions): Promise<void> {
  const groups = await withBridge(options, (bridge) => bridge.request("oddities", {}, LEARNING));
  if (options.json) return printJson(groups);
  if (groups.length === 0) print("No device has readings.");
  for (const { group, devices, metrics, learnt, odd } of groups) {
    const how = dim(`Trained on ${learnt} points of ${metrics.join(", ")}.`);
    print(
      `${group}: ${learnt === 0 ? "too few readings yet." : `Outliers: ${odd.length || "none"} of ${devices}. ${how}`}`,
    );
    for (const { device, why } of odd) print(`  ${device}: ${why}`);
  }
}

export async function tuningCommand(options: SiteOptions): Promise<void> {
  const tunings = await withBridge(options, (bridge) => bridge.request("tunings", {}));
  if (options.json) return printJson(tunings);
  if (tunings.length === 0)
    print(
      "No setting is being tuned. To tune one, list it with its range and a metric under `tuning` or `gatewayTuning` in tardigrade.yaml.",
    );
  for (const tuning of tunings) {
    print(`${tuning.device}: ${tuningText(tuning)}. ${tuning.state}`);
    for (const { timeMs, from, to, isKept, why } of tuning.trials)
      print(`  ${ago(timeMs)}: ${from} to ${to}, ${isKept ? "kept" : "undone"}. ${why}`);
  }
}
