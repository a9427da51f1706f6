/** `tardi world run --gateways N`: simulated sites, whose boards run the shipped firmware and an app. */
import { relative } from "node:path";
import { TardigradeError } from "../../../protocols/error.ts";
import { RAFT_MEMBERS_MAX } from "../../core/raft.ts";
import { checkRates } from "../../simulation/machine/fault-rates.ts";
import { usableWiring } from "../../simulation/tools/firmware/image-folder.ts";
import { SITE_FAULTS, type SiteFault } from "../../simulation/workloads/delivery/types.ts";
import { undisturbedReadings } from "../../simulation/workloads/delivery/undisturbed.ts";
import { buildSiteFirmware } from "../../simulation/workloads/seeds/site-firmware.ts";
import { faultDoubts, readingDoubts } from "../../simulation/workloads/seeds/weak-runs.ts";
import { type SiteJob, siteOf } from "../../simulation/workloads/seeds/world-job.ts";
import { note, progress } from "../../terminal/output.ts";
import { type PlayOptions, playWorlds, SECOND_MS } from "./world-play.ts";

export interface SiteWorldCommandOptions extends PlayOptions {
  readonly gateways: number;
  /** Dealt out among the gateways. */
  readonly boards: number;
  readonly serial: number;
  readonly picos: number;
  readonly copies?: boolean;
  readonly ownBrokers?: boolean;
  readonly meters: number;
  /** Source of the app. */
  readonly app: string;
  readonly faults: "all" | "none" | readonly string[];
}

export async function siteWorldCommand(options: SiteWorldCommandOptions): Promise<number> {
  const { boards, serial, picos, app, copies = false, faultEvery: faultEveryMs = {} } = options;
  const gateways = copies ? Math.min(options.gateways, RAFT_MEMBERS_MAX) : options.gateways;
  if (gateways < options.gateways)
    note(`Warning: a site has at most ${gateways} nodes, so only those are simulated.`);
  const { ownBrokers = false, meters } = options;
  const faults = faultsOf(options.faults);
  checkRates(faultEveryMs, faults);
  const line = options.json || options.trace ? undefined : progress("Building the firmware and the app");
  const firmware = await buildSiteFirmware(app, picos);
  line?.done(`${firmware.image.name} ${firmware.image.version}`);
  const forMs = options.for * SECOND_MS;
  const job: SiteJob = {
    kind: "site",
    options: {
      forMs,
      gateways,
      boards,
      serial,
      copies,
      ownBrokers,
      meters,
      faults,
      faultEveryMs,
      ...firmware,
    },
    wiring: usableWiring(app),
  };
  return playWorlds(options, {
    job,
    rows: (sum) => [
      ["faults", sum((report) => report.faults)],
      ["crashes of gateways", sum(({ crashes }) => crashes)],
      ["messages stored", sum(({ messages }) => messages)],
      ["readings in them", sum(({ readings }) => readings)],
      ...(copies
        ? ([
            ["messages forwarded", sum(({ forwarded }) => forwarded)],
            ["  again, after ONE_COPY", sum(({ forwardedAgain }) => forwardedAgain)],
            ["changes of shadows", sum(({ shadowChanges }) => shadowChanges)],
            ["  conflicts shown", sum(({ shadowConflicts }) => shadowConflicts)],
            ["disks lost", sum(({ disksLost }) => disksLost)],
            ["records of a later version", sum(({ laterRecords }) => laterRecords)],
          ] as const)
        : []),
      ...(ownBrokers
        ? ([
            ["readings of third-party devices", sum(({ meterReadings }) => meterReadings)],
            ["nodes removed and replaced", sum(({ removals }) => removals)],
            ["restores of the site", sum(({ restores }) => restores)],
          ] as const)
        : []),
    ],
    doubts: (sum) => [
      ...faultDoubts({ isArmed: options.faults !== "none", faults: sum((report) => report.faults) }),
      ...readingDoubts({
        stored: sum(({ readings }) => readings),
        undisturbed: options.seeds * undisturbedReadings(siteOf(job)),
      }),
    ],
    again: () => {
      const kinds = typeof options.faults === "string" ? options.faults : options.faults.join(",");
      const brokers = ownBrokers ? ` --own-brokers --meters ${meters}` : "";
      return `--gateways ${gateways}${copies ? " --copies" : ""}${brokers} --boards ${boards} --serial ${serial} --picos ${picos} --app ${relative(process.cwd(), app)} --faults ${kinds}`;
    },
  });
}

function faultsOf(given: SiteWorldCommandOptions["faults"]): readonly SiteFault[] {
  if (given === "all") return SITE_FAULTS;
  if (given === "none") return [];
  return given.map((kind) => {
    const known = SITE_FAULTS.find((fault) => fault === kind);
    if (known !== undefined) return known;
    throw new TardigradeError(
      "ARGUMENT",
      `There is no site fault "${kind}". The faults are: ${SITE_FAULTS.join(", ")}.`,
    );
  });
}
