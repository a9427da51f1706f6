/** What a firmware test asks of its gateway, which is the one that ships. */

import { TardigradeError } from "../../../../protocols/error.ts";
import type { Value } from "../../../../protocols/messages.generated.ts";
import { checkOptions } from "../../../../protocols/options.ts";
import type { DeviceSummary, HistoryPoint } from "../../../model/service/devices.ts";
import type { GatewayService } from "../../../model/service/service.ts";
import type { DesiredPatch, ShadowView } from "../../../model/service/shadows.ts";
import { DEVICE, SETTLE_MS } from "./target.ts";
import { AWAY_MS_MAX, type VirtualTime } from "./test-clock.ts";

/** An event, a line of the log or an error record. */
export interface BoardRecord {
  readonly type: "event" | "log" | "error";
  readonly timeMs: number;
  readonly severity: string;
  /** An event's name, or an error's code. */
  readonly name: string;
  readonly text?: string;
  readonly value?: Value;
}

/** Describes an app's values, so that the type checker finds a wrong name or type in a test. */
export interface AppValues {
  /** The names of the metrics, such as `"level" | "flow"`. */
  readonly metrics: string;
  /** The types of the settings and states, such as `{ start: number }`. */
  readonly settings: unknown;
}

type PatchOf<Settings> = unknown extends Settings
  ? DesiredPatch
  : { readonly [Name in keyof Settings]?: Settings[Name] | null };
type ShadowOf<Settings> = unknown extends Settings
  ? ShadowView
  : Omit<ShadowView, "reported"> & { readonly reported: Readonly<Partial<Settings>> };

/** The gateway in a test. Its lists hold what it has stored, oldest first. */
export interface TestGateway<Values extends AppValues = AppValues> {
  /**
   * Sends a command and returns the board's result. Rejects with REQUEST_INVALID, COMMAND_REJECTED or
   * COMMAND_TIMEOUT. It waits for `timeoutMs`, 10 s by default, and calls `onProgress`
   * with each percentage that the app reports. For a board that sleeps, the default is seven days.
   */
  command(
    name: string,
    args?: Readonly<Record<string, Value>>,
    options?: { readonly timeoutMs?: number; readonly onProgress?: (percent: number) => void },
  ): Promise<Value | undefined>;
  /** Changes the desired values, where null removes a key, and gives the board 250 ms to report them. */
  setDesired(patch: PatchOf<Values["settings"]>): Promise<void>;
  /** Returns the shadow's `desired` and `reported` values, their `delta`, the `tables`, and what was `refused`. */
  shadow(): ShadowOf<Values["settings"]>;
  /** Returns the `timeMs` and `value` of each reading. Throws ARGUMENT if the app has no such metric. */
  readings(metric: Values["metrics"]): HistoryPoint[];
  values(metric: Values["metrics"]): number[];
  latest(metric: Values["metrics"]): number | undefined;
  /** Returns the names of the stored events. */
  events(): string[];
  logs(): string[];
  /** Returns the codes of the stored errors. WARMING_UP is no fault, so only `records` has it. */
  errors(): string[];
  /** All events, log lines and errors, with their times. */
  readonly records: readonly BoardRecord[];
  /**
   * Returns the device's summary, with its `state`, its `boot`, and the `counts` of `readings`, `dropped` and
   * `possibleGaps`.
   */
  device(): DeviceSummary;
  /** @internal */
  readonly service: GatewayService;
}

const PAGE_POINTS = 10_000;

export function testGateway(
  gateway: GatewayService,
  time: VirtualTime,
  records: readonly BoardRecord[],
  /** Lets a gateway that rests in a measurement catch up, so that it can store a request. */
  rouse: () => Promise<void>,
  isAway?: () => boolean,
): TestGateway {
  const device = () => gateway.device(DEVICE) as DeviceSummary;
  const recordsOf = (type: BoardRecord["type"]) => records.filter((record) => record.type === type);
  const declared = (metric: string) => {
    const { metrics } = device();
    const found = metrics.find(({ name }) => name === metric);
    if (found !== undefined) return found;
    const known = metrics.map(({ name }) => name).join(", ") || "none";
    throw new TardigradeError("ARGUMENT", `The app has no metric "${metric}"; it has ${known}.`);
  };
  const readings = (metric: string): HistoryPoint[] => {
    const query = { device: DEVICE, metric: declared(metric).name, fromMs: 0, limit: PAGE_POINTS };
    const pages: (readonly HistoryPoint[])[] = [];
    for (let toMs: number | undefined = Number.MAX_SAFE_INTEGER; toMs !== undefined;) {
      const page = gateway.historyPage({ ...query, toMs, resolution: "raw" });
      pages.unshift(page.points);
      toMs = page.olderMs;
    }
    return pages.flat();
  };
  return {
    ...{ records, device, readings, service: gateway },
    command: async (name, args = {}, options = {}) => {
      checkOptions("testing", options, { timeoutMs: "number", onProgress: "function" });
      const { onProgress, ...timeout } = options;
      await rouse();
      const stop = gateway.events((event) => {
        if (event.type !== "command") return;
        const { command } = event;
        if (command.name === name && command.state === "sent" && command.percent !== undefined)
          onProgress?.(command.percent);
      });
      const sent = gateway.command(DEVICE, {
        name,
        args,
        ...(isAway?.() && { timeoutMs: AWAY_MS_MAX }),
        ...timeout,
      });
      return (await time.settled(sent, options.timeoutMs, isAway).finally(stop)).result;
    },
    setDesired: async (patch) => {
      await rouse();
      await time.settled(gateway.setDesired(DEVICE, patch));
      await time.advance(SETTLE_MS);
    },
    shadow: () => gateway.shadow(DEVICE),
    values: (metric) => readings(metric).map(({ value }) => value),
    latest: (metric) => declared(metric).value,
    events: () => recordsOf("event").map(({ name }) => name),
    logs: () => recordsOf("log").map(({ text = "" }) => text),
    errors: () => recordsOf("error").flatMap(({ name }) => (name === "WARMING_UP" ? [] : name)),
  };
}
