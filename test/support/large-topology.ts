/** A site of many devices at forty places and three nodes, of which one place has failed. */
import type { Part, Topology } from "../../host/model/service/insight.ts";

export function largeTopology(devices: number): Topology {
  const parts = (count: number, make: (at: number) => Part): Part[] =>
    Array.from({ length: count }, (_, at) => make(at));
  const state = (place: number) => (place === 7 ? "failed" : "ok");
  return {
    parts: [
      ...parts(devices, (at) => ({
        id: `device:d${at}`,
        state: state(at % 40),
        needs: [`link:MQTT at b${at % 3}`, `place:hall ${at % 40}`],
      })),
      ...parts(40, (at) => ({ id: `place:hall ${at}`, state: state(at), needs: [] })),
      ...parts(3, (at) => ({ id: `box:b${at}`, state: "ok", needs: ["service:broker"] })),
      ...parts(3, (at) => ({
        id: `link:MQTT at b${at}`,
        state: "ok",
        needs: [`box:b${at}`, "service:broker"],
      })),
      { id: "service:broker", state: "ok", needs: [] },
    ],
    changes: [
      { timeMs: 0, kind: "setting", what: "got the setting <b>x</b> 1", parts: ["device:d7"], count: 250 },
    ],
  };
}
