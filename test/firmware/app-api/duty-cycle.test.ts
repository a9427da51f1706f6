/** An app with a duty cycle measures often and connects seldom, in deep sleep and in light sleep alike. */
import { describe, expect, test } from "vitest";
import { Button } from "../../../boards/parts/button.ts";
import { apiAppWriter } from "../../support/typescript/app-api.ts";
import { quickFirmware } from "../../support/typescript/drafts.ts";

const MINUTE_MS = 60_000;
const SOURCE = `
const causes = metric("cause", "");
const minutes = setting("minutes", 10, { min: 0, max: 1440 });
const float = new Edges(3, PULL_UP);
const mood = new Analog(0);
export function setup() {
  dutyCycle({ everyMs: () => minutes.value * 60_000, connectEveryMs: 3_600_000, wakeBy: [float] }, async (wakeUp) => {
    causes.record(wakeUp.cause === "pin" ? (wakeUp.pin ?? -1) : wakeUp.cause === "start" ? 100 : 200);
    const deed = Math.round(mood.measure(0, 10) ?? 0);
    if (deed === 1) wakeUp.connectNow();
    if (deed === 2) throw new Error("a bug");
    if (deed === 3) await sleep(Infinity);
    while (deed === 4) mood.measure();
  });
}`;
const [START, TIMER] = [100, 200];
const DEEDS = ["nothing", "alarm", "throw", "wait", "hang"] as const;

describe.for(["esp32-c3", "pico"])("%s", async (name) => {
  const firmware = await quickFirmware(apiAppWriter()(SOURCE, name === "pico" ? {} : { board: name }));
  async function started() {
    const float = new Button({ pin: 3 });
    const run = await firmware.start({ allowTraps: true, parts: { float } });
    await run.clock.advance(MINUTE_MS);
    const does = (what: (typeof DEEDS)[number]) => run.board.setAnalog(0, DEEDS.indexOf(what) / 10);
    return { ...run, float, does, causes: () => run.gateway.values("cause") };
  }

  test("readings wait for the next connection, and keep their times", async () => {
    const { clock, gateway, causes } = await started();
    await clock.advance("55m");
    expect(causes()).toEqual([START]);
    await clock.advance("6m");
    expect(causes()).toEqual([START, ...Array(6).fill(TIMER)]);
    const times = gateway.readings("cause").map(({ timeMs }) => timeMs);
    expect(times.map((ms) => Math.round((ms - (times[0] ?? 0)) / MINUTE_MS))).toEqual([
      0, 10, 20, 30, 40, 50, 60,
    ]);
  });

  test("a pin wakes the board, and an alarm connects at once", async () => {
    const { float, clock, does, causes } = await started();
    float.isPressed = true;
    await clock.advance("1m");
    expect(causes()).toEqual([START]);
    does("alarm");
    float.isPressed = false;
    await clock.advance("1m");
    expect(causes()).toEqual([START, 3, 3]);
  });

  test("an alarm after a long outage connects at once, although an earlier one has failed", {
    tags: "slow",
  }, async () => {
    const { board, float, clock, does, causes } = await started();
    const lift = async () => {
      does("alarm");
      float.isPressed = !float.isPressed;
      await clock.advance("1m");
      does("nothing");
    };
    await board.cutLink();
    await lift();
    await clock.advance("6h");
    await board.restoreLink();
    expect(causes()).toEqual([START]);
    await lift();
    expect(causes().filter((cause) => cause === 3)).toHaveLength(2);
  });

  test("a battery that fails under the radio's load loses no reading, and doubles none", async () => {
    const { board, float, clock, does, causes } = await started();
    await board.cutLink();
    does("alarm");
    float.isPressed = true;
    await clock.advance("2s");
    await board.powerCut();
    await board.restoreLink();
    await clock.advance("1m");
    expect(causes()).toEqual([START, 3, START]);
  });

  test("a new period counts from the connection that brings it", async () => {
    const { clock, gateway, causes } = await started();
    await gateway.setDesired({ minutes: 180 });
    await clock.advance("235m");
    expect(causes()).toHaveLength(7);
    await clock.advance("6m");
    expect(causes()).toHaveLength(8);
  });

  test.for(["throw", "wait", "hang"] as const)(
    "the deed %s ends one wake-up, and is reported at once",
    async (deed) => {
      const { clock, gateway, does, causes } = await started();
      does(deed);
      await clock.advance("11m");
      expect(causes()).toEqual([START, TIMER]);
      expect(gateway.records.map((record) => record.name)).toContain(
        deed === "hang" ? "RESTARTED" : "APP_TRAP",
      );
      does("alarm");
      await clock.advance("10m");
      expect(causes()).toEqual([START, TIMER, TIMER]);
    },
  );
});
