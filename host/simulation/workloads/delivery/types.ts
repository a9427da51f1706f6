/** The options, the faults and the report of `tardi world` on a site. */
import type { Circuit } from "../../../../boards/parts/circuit.ts";
import type { BoardImage } from "../../../../boards/simulators/virtual/board.ts";
import type { FaultRates } from "../../machine/fault-rates.ts";
import type { World } from "../../tools/site/world.ts";

/**
 * `everyMs` is the mean time between two faults for each node, or for each ten boards. A site has only the
 * faults whose needs it meets.
 */
export const FAULTS = {
  loss: { everyMs: 20_000, needs: "one broker" },
  duplication: { everyMs: 20_000, needs: "one broker" },
  delay: { everyMs: 20_000, needs: "one broker" },
  "cut-link": { everyMs: 6_000, needs: "board" },
  "board-reset": { everyMs: 8_000, needs: "board" },
  "board-power-cut": { everyMs: 12_000, needs: "board" },
  "clock-jump": { everyMs: 20_000, needs: "node" },
  kill: { everyMs: 25_000, needs: "node" },
  "power-cut": { everyMs: 25_000, needs: "node" },
  "crash-in-disk-operation": { everyMs: 25_000, needs: "node" },
  "slow-disk": { everyMs: 20_000, needs: "node" },
  "full-disk": { everyMs: 40_000, needs: "node" },
  "failed-sync": { everyMs: 40_000, needs: "node" },
  noise: { everyMs: 10_000, needs: "line" },
  unplug: { everyMs: 15_000, needs: "line" },
  "cut-gateways": { everyMs: 20_000, needs: "copies" },
  "isolated-owner": { everyMs: 150_000, needs: "copies" },
  "lossy-gateways": { everyMs: 60_000, needs: "copies" },
  "lost-disk": { everyMs: 40_000, needs: "copies" },
  version: { everyMs: 40_000, needs: "shared broker" },
  partition: { everyMs: 150_000, needs: "own brokers" },
  "stuck-connection": { everyMs: 60_000, needs: "own brokers" },
  starvation: { everyMs: 150_000, needs: "own brokers" },
  "lasting-full-disk": { everyMs: 300_000, needs: "own brokers" },
  roaming: { everyMs: 15_000, needs: "own brokers" },
  "remove-and-join": { everyMs: 200_000, needs: "own brokers" },
  restore: { everyMs: 600_000, needs: "own brokers" },
} as const;
export type SiteFault = keyof typeof FAULTS;
export const SITE_FAULTS = Object.keys(FAULTS) as readonly SiteFault[];

export interface SiteWorldOptions {
  readonly seed: number;
  /** Virtual time with faults. */
  readonly forMs: number;
  readonly gateways: number;
  /** The boards are divided among the gateways. */
  readonly boards: number;
  /** This many of them are connected to serial ports. */
  readonly serial?: number;
  /** This many others are emulated Picos with this flash image, at serial ports too. */
  readonly picos?: { readonly count: number; readonly flash: Uint8Array };
  /** The gateways share the boards, and copy each other's logs. */
  readonly copies?: boolean;
  /** With `copies`: each gateway has the real embedded broker, linked with the others. */
  readonly ownBrokers?: boolean;
  /** With `ownBrokers`: this many third-party MQTT devices. Every third device reaches only one gateway. */
  readonly meters?: number;
  readonly faults: readonly SiteFault[];
  readonly faultEveryMs?: FaultRates<SiteFault>;
  /** The firmware, and the app that all boards run. */
  readonly system: WebAssembly.Module;
  readonly image: BoardImage;
  /** New parts for each board. */
  readonly circuit?: () => Circuit;
  readonly onEvent?: (atMs: number, what: string) => void;
}

export interface SiteWorldReport {
  readonly seed: number;
  /** Absent when nothing was violated. */
  readonly violation?: { readonly atMs: number; readonly what: string };
  readonly virtualMs: number;
  readonly faults: number;
  /** Crashes of gateways. */
  readonly crashes: number;
  /** The messages that are stored at the end, without repeats. */
  readonly messages: number;
  readonly readings: number;
  readonly disksLost: number;
  /** Readings of third-party devices that were acknowledged. */
  readonly meterReadings: number;
  /** Nodes that were removed and replaced, and restores of the whole site. */
  readonly removals: number;
  readonly restores: number;
  /** Messages that the site's forwarder delivered. */
  readonly forwarded: number;
  /** Messages that were delivered twice after the forwarder had raised ONE_COPY. */
  readonly forwardedAgain: number;
  /** Records of a later version in each log. */
  readonly laterRecords: number;
  /** Acknowledged changes of desired shadows, and the conflicts that were shown. */
  readonly shadowChanges: number;
  readonly shadowConflicts: number;
  readonly digest: string;
}

/** What the parts of one run share. */
export interface Run {
  readonly world: World;
  readonly options: SiteWorldOptions;
  /** The time of faults is over. */
  readonly isHealed: boolean;
  /** Adds an event to the trace and to the digest. */
  note(what: string): void;
  /** The first violation ends the run. */
  violated(what: string | undefined): void;
  /** Waits until nothing has been lacking for `forMs`. Otherwise it returns what was lacking last. */
  settle(
    lacking: () => string | undefined,
    times: Record<"forMs" | "withinMs", number>,
  ): Promise<string | undefined>;
}
