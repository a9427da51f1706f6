/**
 * A virtual board that joins the demo after the others, so that its build does not delay them. It runs in the demo's
 * own process, where the drill can reach its power and its parts.
 */

import type { Circuit } from "../../../../boards/parts/circuit.ts";
import { type BoardClock, VirtualBoard } from "../../../../boards/simulators/virtual/board.ts";
import { MqttLink } from "../../../../boards/simulators/virtual/mqtt-link.ts";
import { VirtualSlots } from "../../../../boards/simulators/virtual/slots.ts";
import { type BuiltApp, buildSystem } from "../../../../boards/toolchain/build.ts";
import { systemRandom } from "../../../io/random.ts";

export interface SiteAddress {
  readonly url: string;
  readonly site: string;
}

export interface LateBoard {
  readonly board: VirtualBoard;
  /** Cuts the power for good. The broker then has the same "offline" that a last will would give it. */
  close(): Promise<void>;
}

interface LateBoardOptions extends SiteAddress {
  readonly id: string;
  readonly clock: BoardClock;
  readonly circuit?: Circuit;
  /** The board trusts releases with this public key. */
  readonly key?: string;
}

/** The board connects when it gets power. */
export async function lateBoard(app: BuiltApp, options: LateBoardOptions): Promise<LateBoard> {
  const { url, site, id, clock, circuit, key } = options;
  const { manifest, capabilities, arenaBytes, names, watched } = app;
  const random = systemRandom();
  const link = new MqttLink({ url, site, device: id, unit: () => random.unit() });
  const board = new VirtualBoard({
    id,
    clock,
    link,
    random: () => random.u32(),
    system: await WebAssembly.compile((await buildSystem()).wasm),
    image: {
      ...manifest,
      capabilities,
      arenaBytes,
      functions: names,
      app: await WebAssembly.compile(watched),
    },
    ...(circuit && { circuit }),
    ...(key !== undefined && { slots: new VirtualSlots({ key }) }),
  });
  link.open(board);
  return {
    board,
    close: () => {
      board.powerCut();
      return link.close();
    },
  };
}
