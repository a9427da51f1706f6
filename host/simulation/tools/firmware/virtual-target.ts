/** A virtual board at the gateway's broker. */

import { VirtualBoard, type VirtualBoardOptions } from "../../../../boards/simulators/virtual/board.ts";
import type { AppExports } from "../../../../boards/simulators/virtual/exports.ts";
import { type BuiltApp, buildCheckedSystem } from "../../../../boards/toolchain/build.ts";
import { ERRORS } from "../../../../protocols/table.ts";
import { AppWaits } from "./app-waits.ts";
import { startMeter } from "./energy-meter.ts";
import { heapCensus } from "./heap-census.ts";
import { postHostCall } from "./host-functions.ts";
import { powerProfile } from "./power-profile.ts";
import { DEVICE, type OpenTarget } from "./target.ts";
import { TestNetwork } from "./test-network.ts";

let compiledSystem: Promise<WebAssembly.Module> | undefined;

export async function virtualModules(
  built: BuiltApp,
): Promise<Pick<VirtualBoardOptions, "system" | "image">> {
  compiledSystem ??= buildCheckedSystem().then(({ wasm }) => WebAssembly.compile(wasm));
  const system = await compiledSystem;
  const app = await WebAssembly.compile(built.watched);
  const { manifest, capabilities, arenaBytes, names } = built;
  return { system, image: { ...manifest, app, capabilities, arenaBytes, functions: names } };
}

export async function virtualTarget(built: BuiltApp): Promise<OpenTarget> {
  const { system, image } = await virtualModules(built);
  return async ({ broker, random, hostCall, clock, boardClock = clock, stepMs: _, ...rest }) => {
    const { power = {}, wiring = () => [], running: runningBuild = () => built, onRest, ...options } = rest;
    const profile = powerProfile(image, power);
    const network = new TestNetwork(broker, clock);
    const waits = new AppWaits(runningBuild);
    let running = (): AppExports | undefined => undefined;
    let inbox: number | undefined;
    const listen = (at: number): number => {
      inbox = at;
      return 0;
    };
    const board: VirtualBoard = new VirtualBoard({
      ...{ ...options, id: DEVICE, system, image, random: () => random.u32() },
      clock: boardClock,
      onTrap: (error) => {
        waits.setAwake(false);
        options.onTrap(error);
      },
      link: { kind: "message", send: (bytes) => network.send(bytes) },
      radio: { ...profile.timing, connection: profile.hasRadio ? network : undefined },
      intercept: (imports, app) => {
        running = app;
        const watched = { ...imports, ...waits.watch(imports), host_listen: listen };
        if (hostCall === undefined) return watched;
        const answer = (at: number) =>
          hostCall(new Uint8Array(app().memory.buffer), at) ? 0 : -ERRORS.PROGRAM_MISMATCH.number;
        return { ...watched, host_call: answer };
      },
    });
    await network.attach(board);
    if (!profile.hasRadio) network.open();
    return {
      board,
      hang: () => board.hang(),
      setLink: (isUp) => network.setPresent(isUp),
      isAway: () => board.radio?.hasSlept === true && (board.radio.state !== "on" || !network.isConnected),
      measure: () => startMeter({ board, network, waits, profile, wiring: wiring(), onRest }),
      post: (name, numbers) => {
        const memory = board.isPowered ? running()?.memory : undefined;
        const block = memory && inbox !== undefined ? Buffer.from(memory.buffer, inbox) : undefined;
        return postHostCall({ name, numbers, entries: built.needs?.host }, block, () =>
          board.deliverHostCall(),
        );
      },
      heap: () => heapCensus(built, running()),
    };
  };
}
