/** A board of a simulated site as its faults and checks see it, virtual or emulated. */

import type { Circuit } from "../../../../boards/parts/circuit.ts";
import type { SimulatedClock } from "../../machine/clock.ts";
import type { SeededRandom } from "../../machine/random.ts";
import type { SimulatedLine } from "../../machine/serial.ts";
import type { BoardLedger } from "./board-ledger.ts";
import type { DeviceClient } from "./device-client.ts";

export interface SiteBoardOptions {
  readonly id: string;
  readonly clock: SimulatedClock;
  readonly random: SeededRandom;
  readonly ledger: BoardLedger;
  readonly circuit?: (() => Circuit) | undefined;
}

export interface SiteBoard {
  readonly id: string;
  readonly ledger: BoardLedger;
  /** Its cable; undefined for one that speaks MQTT. */
  readonly line: SimulatedLine | undefined;
  /** Its client, where the nodes have brokers of their own. */
  readonly mqtt?: DeviceClient | undefined;
  readonly isDrained: boolean;
  /** What went wrong in its firmware or app. */
  readonly failure: string | undefined;
  start(): void;
  /** Takes its network away, or pulls its cable. */
  cutOff(isCutOff: boolean): void;
  reset(): void;
  powerCut(offMs: number): void;
  /** No new readings; what is held is still sent. To be called until it is drained. */
  stopApp(): void;
}
