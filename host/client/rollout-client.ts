/** Releases and rollouts, asked over MQTT. */

import { setTimeout as sleep } from "node:timers/promises";
import { ignoring, OUTAGES } from "../../protocols/dropped-errors.ts";
import { TardigradeError } from "../../protocols/error.ts";
import { isOpen, type KeptRelease, type RolloutView } from "../model/service/rollouts.ts";
import type { BridgeClient } from "./bridge-client.ts";

/** As base64 it fits a request. */
const PART_BYTES = 12_000;
const COMPILE_MS = 130_000;
const ASK_AGAIN_MS = 1000;
/** Several takeovers. */
const SILENCE_MS = 120_000;

export async function uploadRelease(bridge: BridgeClient, file: Uint8Array): Promise<KeptRelease> {
  const upload = crypto.randomUUID();
  for (let offset = 0; offset < file.length; offset += PART_BYTES) {
    const base64 = Buffer.from(file.subarray(offset, offset + PART_BYTES)).toString("base64");
    await bridge.request("release/part", { upload, offset, base64 });
  }
  return await bridge.request("release/add", { upload }, { timeoutMs: COMPILE_MS });
}

/** To its end, through the death of nodes. */
export async function* followRollout(bridge: BridgeClient, id: number): AsyncGenerator<RolloutView> {
  for (let heardMs = performance.now(); performance.now() < heardMs + SILENCE_MS; await sleep(ASK_AGAIN_MS)) {
    const view = await bridge.request("firmware").catch(ignoring(OUTAGES));
    const rollout = view?.rollouts.find((one) => one.id === id);
    if (rollout === undefined) continue;
    yield rollout;
    if (!isOpen(rollout)) return;
    heardMs = performance.now();
  }
  throw new TardigradeError(
    "GATEWAY_UNREACHABLE",
    `The site does not respond. Rollout ${id} continues when the site is back: see \`tardi rollout\`.`,
  );
}
