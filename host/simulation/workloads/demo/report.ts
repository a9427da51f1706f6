/** What `tardi start` has counted. */
import { ERRORS, type ErrorCode } from "../../../../protocols/table.ts";
import { nextStep } from "../../../terminal/next-step.ts";
import { counted, note } from "../../../terminal/output.ts";
import type { ApplyCount } from "./apply-runs.ts";
import type { CommandCount } from "./commands.ts";
import type { CrashCount } from "./fan-crash.ts";
import type { GroupCount } from "./pump-group.ts";
import type { RolloutCount } from "./rollout-runs.ts";

export interface StartReport {
  readonly boards: Readonly<Record<string, number>>;
  readonly telemetry: {
    readonly produced: number;
    readonly stored: number;
    readonly droppedByDevice: number;
    readonly lost: number;
    readonly duplicated: number;
    readonly forwarded: number;
  };
  /** Readings of the emulated Uno, which keeps none itself: what was heard. */
  readonly firmata?: { readonly stored: number; readonly forwarded: number };
  /** Where there are several gateways. */
  readonly site?: {
    readonly gateways: number;
    /** Points of all histories together that are not the same on all gateways. */
    readonly different: number;
    readonly example?: string | undefined;
  };
  readonly apply?: ApplyCount;
  readonly rollout?: RolloutCount;
  readonly group?: GroupCount;
  readonly crash?: CrashCount;
  readonly commands: CommandCount;
  readonly gateway: { readonly rssMb: number; readonly cpuPercent: number; readonly restarts: number };
  readonly errors: Readonly<Record<string, number>>;
}

export function isWhole({ telemetry, site, apply, rollout, group, crash }: StartReport): boolean {
  const wrong = telemetry.lost + telemetry.duplicated + (site?.different ?? 0) + (apply?.half ?? 0);
  return (
    wrong === 0 && rollout?.isRight !== false && group?.isRight !== false && !(crash && "failure" in crash)
  );
}

export function summarize({
  telemetry,
  firmata,
  commands,
  gateway,
  site,
  apply,
  rollout,
  group,
  crash,
}: StartReport): void {
  if (crash !== undefined) note(crashText(crash));
  if (group !== undefined) note(groupText(group));
  if (rollout !== undefined)
    note(
      rollout.isRight
        ? "After the rollouts, every board runs the working firmware."
        : "The rollouts went wrong: the working firmware should have reached every board, and the faulty one should have been rolled back.",
    );
  if (apply !== undefined)
    note(
      `config apply: ${apply.committed} changes reached all boards, ${apply.aborted} reached none, and ${apply.half} reached only some.`,
    );
  note(
    `${telemetry.produced} readings produced, ${telemetry.stored} stored, ${telemetry.droppedByDevice} dropped by devices, ` +
      `${telemetry.lost} lost, ${telemetry.duplicated} duplicated, ${telemetry.forwarded} forwarded.`,
  );
  if (telemetry.droppedByDevice > 0)
    note(
      "  A board drops readings when its queue is full. It reports how many, so they are not lost silently.",
    );
  if (site !== undefined)
    note(
      site.different === 0
        ? `The histories of all ${site.gateways} gateways are the same.`
        : `${site.different} points of the history differ between the ${site.gateways} gateways. ${site.example}`,
    );
  if (firmata !== undefined)
    note(
      `The Arduino Uno, counted separately because it cannot resend readings: ${firmata.stored} readings stored, ${firmata.forwarded} forwarded.`,
    );
  note(commandsText(commands, gateway.restarts > 0));
  // Memory and CPU time are measured only on Linux.
  const usage = gateway.rssMb > 0 ? `${gateway.rssMb} MB, ${gateway.cpuPercent} % of a core, ` : "";
  const cause = gateway.restarts > 0 ? ", because the demo killed it on purpose" : "";
  note(`Gateway: ${usage}${counted(gateway.restarts, "restart")}${cause}.`);
}

/** A sender gets these errors while its gateway is down, or before a board has found that again. */
const OUTAGE_CODES: ReadonlySet<string> = new Set([
  "BROKER_UNREACHABLE",
  "GATEWAY_UNREACHABLE",
  "LINK_DOWN",
  "TIMED_OUT",
]);

function commandsText({ sent, acked, failed }: CommandCount, wasKilled: boolean): string {
  const lines = Object.entries(failed).map(([code, count]) => {
    const cause =
      wasKilled && OUTAGE_CODES.has(code)
        ? "The gateway had just been killed, or the board had not reconnected yet."
        : (ERRORS[code as ErrorCode]?.help ?? "");
    return `  ${count} failed with ${code}. ${cause}`;
  });
  if (lines.length > 0)
    lines.push(
      "  The sender got each error. Unlike a reading, a command is not repeated, because a late one could do harm.",
    );
  return [`${acked} of ${sent} commands answered.`, ...lines].join("\n");
}

function groupText({ duty, cut, withoutPumpMs = 0, isRight }: GroupCount): string {
  const seconds = `${(withoutPumpMs / 1000).toFixed(1)} s`;
  const cutText = `The drill cut the power of ${cut}, which ran the group's pump.`;
  const story =
    cut === undefined
      ? duty === undefined
        ? "The run ended before the group had chosen a board for its pump."
        : `The group of three boards gave the duty to ${duty}, which ran its pump.`
      : duty === undefined
        ? `${cutText} The run ended ${seconds} later, before the standby pump had started.`
        : `${cutText} ${duty} started the standby pump ${seconds} later.\n  It waited until the first pump must have stopped, even on a board that only hangs.`;
  return isRight
    ? story
    : `${story}\nThe group went wrong: its pumps must never run together, and the standby pump must start within ten seconds.`;
}

function crashText(crash: CrashCount): string {
  const start = `The drill crashed the app of ${crash.device}, which has a deliberate bug.`;
  if ("failure" in crash) return `${start} The replay of that crash has failed: ${crash.failure}`;
  return [
    `${start} The board restarted the app, and sent a recording. This is its replay:`,
    crash.replay.replace(/^(?=.)/gm, "    "),
    `To replay it yourself: ${nextStep`tardi crashes replay ${crash.recording} --release ${crash.app} --last 1d`}\n`,
  ].join("\n\n");
}
