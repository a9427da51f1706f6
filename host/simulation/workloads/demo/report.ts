/** What `tardi start` has counted. */
import { counted, note } from "../../../terminal/output.ts";
import type { ApplyCount } from "./apply-runs.ts";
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
  };
  readonly apply?: ApplyCount;
  readonly rollout?: RolloutCount;
  readonly commands: { readonly sent: number; readonly acked: number };
  readonly gateway: { readonly rssMb: number; readonly cpuPercent: number; readonly restarts: number };
  readonly errors: Readonly<Record<string, number>>;
}

export function isWhole({ telemetry, site, apply, rollout }: StartReport): boolean {
  const wrong = telemetry.lost + telemetry.duplicated + (site?.different ?? 0) + (apply?.half ?? 0);
  return wrong === 0 && rollout?.isRight !== false;
}

export function summarize({
  telemetry,
  firmata,
  commands,
  gateway,
  site,
  apply,
  rollout,
}: StartReport): void {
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
  if (site !== undefined)
    note(
      site.different === 0
        ? `The histories of all ${site.gateways} gateways are the same.`
        : `${site.different} points of the history differ between the ${site.gateways} gateways.`,
    );
  if (firmata !== undefined)
    note(
      `The Arduino Uno, counted separately because it cannot resend readings: ${firmata.stored} readings stored, ${firmata.forwarded} forwarded.`,
    );
  // Memory and CPU time are measured only on Linux.
  const usage = gateway.rssMb > 0 ? `${gateway.rssMb} MB, ${gateway.cpuPercent} % of a core, ` : "";
  note(
    `${commands.acked} of ${commands.sent} commands answered. Gateway: ${usage}${counted(gateway.restarts, "restart")}.`,
  );
}
