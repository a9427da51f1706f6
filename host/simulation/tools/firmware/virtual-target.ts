/** A virtual board at the gateway's broker. */

import { VirtualBoard, type VirtualBoardOptions } from "../../../../boards/simulators/virtual/board.ts";
import type { AppExports } from "../../../../boards/simulators/virtual/exports.ts";
import { type BuiltApp, buildCheckedSystem } from "../../../../boards/toolchain/build.ts";
import { ERRORS } from "../../../../protocols/table.ts";
import { deviceTopic } from "../../../../protocols/topic.ts";
import { heapCensus } from "./heap-census.ts";
import { postHostCall } from "./host-functions.ts";
import { DEVICE, type OpenTarget, SITE } from "./target.ts";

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
  const up = deviceTopic(SITE, DEVICE, "up");
  return async ({ broker, random, hostCall, clock, boardClock = clock, stepMs: _, ...options }) => {
    const client = broker.connect({ clientId: DEVICE });
    const send = (bytes: Uint8Array): boolean => {
      client.publish(up, bytes, { qos: 1 });
      return true;
    };
    let running = (): AppExports | undefined => undefined;
    let inbox: number | undefined;
    const listen = (at: number): number => {
      inbox = at;
      return 0;
    };
    const board = new VirtualBoard({
      ...{ ...options, id: DEVICE, system, image, random: () => random.u32() },
      clock: boardClock,
      link: { kind: "message", send },
      intercept: (imports, app) => {
        running = app;
        if (hostCall === undefined) return { ...imports, host_listen: listen };
        const answer = (at: number) =>
          hostCall(new Uint8Array(app().memory.buffer), at) ? 0 : -ERRORS.PROGRAM_MISMATCH.number;
        return { ...imports, host_call: answer, host_listen: listen };
      },
    });
    await client.subscribe(deviceTopic(SITE, DEVICE, "down"), ({ payload }) => board.receive(payload));
    board.setLink(true);
    return {
      board,
      hang: () => board.hang(),
      setLink: (isUp) => board.setLink(isUp),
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
