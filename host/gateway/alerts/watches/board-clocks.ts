/** Reports the boards that keep another time than their gateway. They repeat their time each minute meanwhile. */
import { ON_EVENTS } from "../../../io/every.ts";
import { duration } from "../../../model/wording/amounts.ts";
import type { AppData } from "../../control/app-data/app-data.ts";
import { nameOf } from "../../data/state/summary.ts";
import { MINUTE_MS, type Watch, type WatchParts } from "./watch.ts";

export function boardClocksWatch({ host, findings }: WatchParts): Watch {
  return {
    dueMs: ON_EVENTS,
    look: () => {
      const { clocks } = host.serviceOf("appData") as AppData;
      for (const [device, aheadMs] of clocks.takeNews()) {
        const key = `board clock ${device}`;
        const row = host.row(device);
        if (row === undefined || aheadMs === 0) findings.clear(key);
        else {
          const amount = duration(Math.round(Math.abs(aheadMs) / MINUTE_MS) * MINUTE_MS);
          const summary = `The clock of ${nameOf(row)} is ${amount} ${aheadMs > 0 ? "ahead of" : "behind"} the gateway's, and the board keeps its own time`;
          findings.ofDevice(key, row, {
            code: "BOARD_CLOCK_DIFFERS",
            summary,
            ofMany: "keep another time than the gateway",
          });
        }
      }
    },
  };
}
