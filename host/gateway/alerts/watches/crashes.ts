/** Boards that crash or lose their power again and again, and apps that trap or are left stopped. */

import { errorCodeOf } from "../../../../protocols/error.ts";
import { ERRORS, RESET_REASONS } from "../../../../protocols/table.ts";
import { ON_EVENTS } from "../../../io/every.ts";
import { addressOf, restartText } from "../../../model/wording/crashes.ts";
import type { DeviceError } from "../../data/state/device-error.ts";
import { firmwareOf } from "../../data/state/device-firmware.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { nameOf } from "../../data/state/summary.ts";
import { lookAtRollback } from "./rollbacks.ts";
import { MINUTE_MS, PerDevice, type Watch, type WatchParts } from "./watch.ts";

const POWER_CUTS = 3;
const RESETS_MS = 15 * MINUTE_MS;
const TRAPS_MS = 5 * MINUTE_MS;
const REVERT_ADVICE =
  "The board still has its previous firmware. To return to that, find its rollout with `tardi rollout`, " +
  "and run `tardi rollout revert NUMBER`.";
const OF_APP = {
  group: "app",
  explains: [
    "rate APP_TRAP",
    "rate APP_ISOLATED",
    "rate APP_EXCEPTION",
    "rate APP_OUT_OF_MEMORY",
    "rate APP_OUT_OF_TIME",
  ],
};
const OF_BOARD = {
  code: "RESTARTED",
  group: "resets",
  explains: ["rate RESTARTED", "rate POWER_CUT"],
} as const;

/** Times are monotonic, and begin when this gateway took the device. */
interface Past {
  boot?: number;
  resetMs: number;
  trapMs: number;
  readonly powerCutsMs: number[];
}

export function crashesWatch({ host, findings }: WatchParts): Watch {
  const { clock, meter, projection } = host;
  const pasts = new PerDevice<Past>(() => ({
    resetMs: clock.monotonicMs(),
    trapMs: clock.monotonicMs(),
    powerCutsMs: [],
  }));

  const countStopped = (): void => {
    const stopped = [...projection.rows.values()].filter((row) => row.stopped && !row.isRemoved);
    meter.gauge("tardigrade_apps_stopped", stopped.length);
  };

  const lookAtApp = (row: DeviceRow): void => {
    const id = `app ${row.id}`;
    if (!row.stopped) {
      const isTrap = findings.conditions.get(id)?.code === "APP_TRAP";
      if (!isTrap || clock.monotonicMs() - pasts.of(row.id).trapMs >= TRAPS_MS) findings.clear(id);
      return;
    }
    const code = errorCodeOf(row.stopped) ?? "ERROR_UNKNOWN";
    const { sequence = 0, previous } = firmwareOf(row) ?? {};
    const advice =
      `To start it, run \`tardi command ${row.id} restart-app\`.` +
      (sequence > 0 && previous !== undefined ? ` ${REVERT_ADVICE}` : "");
    findings.ofDevice(id, row, {
      ...{
        ...OF_APP,
        code,
        advice,
        summary: `The app of ${nameOf(row)} is stopped`,
        ofMany: "have stopped their apps",
      },
      cause:
        findings.conditions.get(id)?.cause ??
        (code === "APP_ISOLATED" ? lastCrashOf(row) : undefined) ??
        ERRORS[code].help,
      message: `The app of ${row.id} is stopped: ${ERRORS[code].help} ${advice}`,
    });
  };

  const greeted = (row: DeviceRow): void => {
    lookAtApp(row);
    const [past, nowMs] = [pasts.of(row.id), clock.monotonicMs()];
    const hasBooted = past.boot !== undefined && row.helloBoot > past.boot;
    past.boot = row.helloBoot;
    // A proxy counts its own starts as boots.
    if (!hasBooted || RESET_REASONS[row.reason] !== "power-on" || host.isProxied(row.id)) return;
    past.resetMs = nowMs;
    if (past.powerCutsMs.push(nowMs) > POWER_CUTS) past.powerCutsMs.shift();
    const forMs = nowMs - (past.powerCutsMs[0] ?? 0);
    if (past.powerCutsMs.length < POWER_CUTS || forMs > RESETS_MS) return;
    findings.ofDevice(`resets ${row.id}`, row, {
      ...{ ...OF_BOARD, severity: "error", sinceMs: Math.round(clock.wallMs() - forMs) },
      ...{ summary: `${nameOf(row)} keeps restarting`, ofMany: "keep restarting" },
    });
  };

  const lastCrashOf = ({ id }: DeviceRow, isOfProgram = false): string | undefined => {
    const { crashes = [] } = projection.restarts.boards.get(id) ?? {};
    const crash = crashes.findLast(({ reason }) => (reason === "program") === isOfProgram);
    return crash && restartText(crash.reason, { ...crash, place: crash.place ?? addressOf(crash.program) });
  };

  const announcementOf = ({ id }: DeviceRow, code: string): string | undefined => {
    const said = OF_APP.explains.includes(`rate ${code}`) && projection.restarts.boards.get(id)?.announcement;
    return said ? restartText(said.reason, said) : undefined;
  };

  const failed = (row: DeviceRow, { code, severity, message, context }: DeviceError): void => {
    const isReset = code === "RESTARTED" && severity === "critical";
    const isOfProgram = isReset && RESET_REASONS[Number(context.detail)] === "program";
    // An app announces its trap a moment before. The alert must stand by then, to explain the rate of that error.
    const announced = findings.has(`app ${row.id}`) ? undefined : announcementOf(row, code);
    if (!isReset && ((code !== "APP_TRAP" && announced === undefined) || row.stopped)) return;
    pasts.of(row.id)[isReset ? "resetMs" : "trapMs"] = clock.monotonicMs();
    const words = {
      cause: announced ?? lastCrashOf(row, isOfProgram) ?? message,
      advice: `Run \`tardi crashes --device ${row.id}\` to see its callers, and what came before it.`,
    };
    if (isReset)
      findings.ofDevice(`resets ${row.id}`, row, {
        ...{ ...OF_BOARD, ...words },
        ...{ summary: `${nameOf(row)} has crashed`, ofMany: "have crashed" },
        // The latest change may be an update, which is not to blame unless it has brought that firmware.
        ...(isOfProgram && !firmwareOf(row)?.image?.baseCrc && { suspect: "" }),
      });
    else
      findings.ofDevice(`app ${row.id}`, row, {
        ...{ ...OF_APP, ...words, code: "APP_TRAP" },
        ...(announced === undefined && { version: "with its message" }),
        summary: `The app of ${nameOf(row)} has runtime errors (traps)`,
        ofMany: "have apps with runtime errors (traps)",
      });
  };

  countStopped();
  return {
    applied: (applied) => {
      for (const one of applied) {
        if (one.type === "hello") greeted(one.row);
        else if (one.type === "error" && one.error !== undefined) failed(one.row, one.error);
        if (one.type === "firmware" || one.type === "error")
          lookAtRollback(findings, one.row, lastCrashOf(one.row));
      }
      if (applied.some(({ type }) => type === "hello" || type === "edited")) countStopped();
    },
    dueMs: ON_EVENTS,
    look: (served, due) => {
      pasts.keepOnly(served);
      for (const row of due) {
        lookAtApp(row);
        lookAtRollback(findings, row, lastCrashOf(row));
        if (clock.monotonicMs() - pasts.of(row.id).resetMs >= RESETS_MS) findings.clear(`resets ${row.id}`);
      }
    },
  };
}
