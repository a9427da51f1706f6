/** Reaches devices that have not connected yet. */
import { codeOf } from "../model/ports.ts";
import type { BridgeClient } from "./bridge-client.ts";

type Bridge = Pick<BridgeClient, "request">;

/** A log-in that is limited to tags may not ask. */
export async function expectedDevices(bridge: Bridge): Promise<readonly string[]> {
  try {
    const { expected, registrations } = await bridge.request("registrations");
    return [...expected, ...registrations.map(({ device }) => device)];
  } catch (error) {
    if (["NOT_FOUND", "FORBIDDEN"].includes(codeOf(error) ?? "")) return [];
    throw error;
  }
}

/** Returns a handler for a request's failure, which runs `instead` if the device has just not connected yet. */
export function ifExpected<Result>(
  bridge: Bridge,
  device: string,
  instead: () => Promise<Result>,
): (error: unknown) => Promise<Result> {
  return async (error) => {
    if (codeOf(error) !== "DEVICE_UNKNOWN" || !(await expectedDevices(bridge)).includes(device)) throw error;
    return instead();
  };
}
