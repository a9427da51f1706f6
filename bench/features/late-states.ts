/** A board returns with a backlog of a door's changes, some of which it has skipped. Then the history is read. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { StateTimeline } from "../../host/model/service/devices.ts";
import { encodeMessage } from "../../protocols/message.ts";
import type { DeviceModel } from "../../test/support/gateway/device-model.ts";
import { until } from "../support/until.ts";
import { ABILITIES, countIn, type TimedSite } from "./timed-site.ts";
import { requireCount, type Timings } from "./timings.ts";

const DEVICE = "door";
const STATE = "open";
const STEP_US = 10_000_000;
/** One change in this many follows skipped ones, and so ends a gap. */
const GAP_EVERY = 10;
/** The board sends this many messages before it waits for an acknowledgement. */
const WINDOW = 25;
const LIMIT = 10_000;

export async function timeLateStates(timed: TimedSite, changes: number, timings: Timings): Promise<void> {
  const note = timings.of(changes, "changes");
  const board = await timed.site.addBoard(DEVICE, ABILITIES, 2);
  await until("the door's board is connected", () => board.open);
  board.raw({ kind: "shadow", role: 1, version: 0, entries: [{ key: STATE, value: changes % 2 === 1 }] });
  const beforeMs = Date.now() - STEP_US / 1000;
  const originMs = beforeMs - ((changes + 1) * STEP_US) / 1000;
  note("a backlog of states, MQTT", await timed.workMs(() => sendBacklog(board, changes, originMs)));

  const gaps = Math.floor(changes / GAP_EVERY);
  const check = (timeline: Pick<StateTimeline, "changes">): void => {
    requireCount("changes", timeline.changes.filter(({ value }) => value !== null).length, changes);
    requireCount("gaps", timeline.changes.filter(({ value }) => value === null).length, gaps);
  };
  const path = `/api/devices/${DEVICE}/states?state=${STATE}&to=${beforeMs}&limit=${LIMIT}`;
  note("a state's history with gaps, HTTP", await timed.requestMs(async () => check(await timed.get(path))));
  const bridge = await timed.bridge();
  const query = { device: DEVICE, state: STATE, toMs: beforeMs, limit: LIMIT };
  note(
    "a state's history with gaps, MQTT",
    await timed.requestMs(async () => check(await bridge.request("state/history", query))),
  );
  const file = join(timed.folder, "states.csv");
  note(
    "a state's history with gaps, tardi export --states",
    await timed.commandMs(["export", file, "--device", DEVICE, "--states", STATE], () =>
      requireCount("rows", countIn(readFileSync(file, "utf8"), /,door,/), changes + gaps),
    ),
  );
}

/** The changes are from the board's first boot, which began at `originMs`. */
async function sendBacklog(board: DeviceModel, changes: number, originMs: number): Promise<void> {
  for (let index = 1; index <= changes; index += 1) {
    const uptimeUs = index * STEP_US;
    const message = encodeMessage({
      kind: "telemetry",
      boot: 1,
      seq: index,
      uptimeUs,
      readings: [],
      state: STATE,
      stateValue: index % 2 === 1,
      ...(index % GAP_EVERY === 0 && { stateChanges: 3, stateSinceUs: uptimeUs - STEP_US / 2 }),
    });
    board.raw({ kind: "backlog", session: board.hellos, index, message, originMs });
    if (index % WINDOW === 0 || index === changes)
      await until("the backlog is acknowledged", () =>
        board.received.some((one) => one.kind === "backlog" && one.index === index),
      );
  }
}
