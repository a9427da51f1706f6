/** Tells a gossiping group when this gateway last heard each of its devices, as the fact SITE/DEVICE. */
import { isTardigradeError } from "../../../protocols/error.ts";
import type { Feature } from "../../gateway/feature-api/feature.ts";
import type { Gossip } from "./gossip.ts";

/** A device that stays where it is makes a rumour so often, and one when it falls silent. */
const REFRESH_MS = 300_000;

export function sightings(group: Pick<Gossip, "get" | "set">, node: string): Feature {
  return ({ site, clock, logger, heard }) => {
    const online = new Set<string>();
    let wasFull = false;
    const tell = (device: string, afterMs: number): void => {
      const last = heard(device);
      if (last === undefined) return;
      const key = `${site}/${device}`;
      const atMs = Math.round(clock.wallMs() - (clock.monotonicMs() - last.atMs));
      const known = group.get(key);
      if (known?.value === node && atMs - known.atMs <= afterMs) return;
      try {
        group.set(key, node, atMs);
      } catch (error) {
        if (!isTardigradeError(error) || error.code !== "POOL_FULL") throw error;
        if (!wasFull)
          logger.warn("the gossip group has reached the maximum number of devices that it can track", {
            device,
          });
        wasFull = true;
      }
    };
    return {
      name: "sightings",
      presence: (device, state) => {
        if (state === "online") online.add(device);
        else online.delete(device);
        tell(device, 0);
      },
      tick: () => {
        for (const device of online) tell(device, REFRESH_MS);
      },
      close: () => {
        for (const device of online) tell(device, 0);
      },
    };
  };
}
