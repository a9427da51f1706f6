/** Time, storage, texts and plain pins, which every board has; and what one without buses answers. */
import { describe, expect, test } from "vitest";
import { ERRORS } from "../../protocols/table.ts";
import type { BoardSuite } from "./board-suite.ts";
import { failed, peripheralsRig } from "./peripherals-rig.ts";

export function serviceSuite(suite: BoardSuite): void {
  describe(`${suite.name}: time, storage, texts`, () => {
    test("after() runs once, in order, also from a callback, unless cancelled; a fade ends at its target", async () => {
      const { call, lines } = await peripheralsRig(suite);
      for (const [target, steps] of [
        [9, ["3.0", "6.0", "9.0"]],
        [-3, ["5.0", "1.0", "-3.0"]],
      ] as const) {
        // Thirteen more had room beside these three.
        expect(await call("alarms")).toBe(13);
        expect(await lines(3)).toEqual(["after 10000", "after 15000", "after 30000"]);
        await call("fade", target, 60);
        expect(await lines(3)).toEqual(steps.map((step) => `fade ${step}`));
      }
    });

    test("knows the local time once a gateway has told the time; in sleep its timers rest", async () => {
      const { rig, call, lines } = await peripheralsRig(suite);
      expect([await call("wall"), await call("local")]).toEqual([0, -10_001]);
      expect(await call("zone", 0, "CET-1CEST,M3.5.0,M10.5.0/3")).toBe(0);
      expect(await call("zone", 0, "Europe/Berlin")).toBe(failed("ARGUMENT"));
      const wallMs = Date.parse("2027-07-03T22:00:00Z");
      await rig.greetAgain({ wallMs });
      expect(await call("wall")).toBeGreaterThanOrEqual(wallMs);
      // The first hour of a Sunday.
      expect(Math.floor((await call("local")) / 60)).toBe(0);
      expect(await call("sleep", 350)).toBe(0);
      expect(await lines(1)).toEqual(["woken by -1, ticks 0"]);
      while ((await call("ticks")) === 0) await rig.run(50);
    });

    test("a stored number outlives the app, a reset and a power cut", async () => {
      const { rig, call } = await peripheralsRig(suite);
      expect(await call("value")).toBe(7);
      const ends = [
        [0, () => rig.board.reset()],
        [-1.25, () => rig.board.powerCut().then(rig.board.powerOn)],
      ] as const;
      for (const [value, end] of ends) {
        expect(await call("set", value)).toBe(0);
        const boot = rig.hello?.boot ?? 0;
        await end();
        expect(await rig.until(20_000, () => rig.hello?.boot === boot + 1)).toBe(true);
        expect([await call("value"), await call("saved")]).toEqual([value, value]);
      }
      await rig.command("restart-app");
      await call("add", 2);
      expect(await call("value")).toBe(0.75);
    });

    test("takes texts as arguments and settings, formats numbers, and cuts between characters", async () => {
      const { rig, call, lines } = await peripheralsRig(suite);
      const label = () => rig.of("shadow").at(-1)?.entries[0]?.value;
      expect([label(), rig.hello?.textArguments]).toEqual(["Küche", 0b0011]);
      await call("format", -7.25, "温室温室");
      // Eight bytes take a number whole, without its decimals, or not at all.
      for (const [value, length] of [
        [123_456.5, 8],
        [1_234_567.5, 7],
        [123_456_789.5, 0],
      ])
        expect(await call("number", value)).toBe(length);
      expect(await call("globals")).toBe(-3);
      const longest = "ü".repeat(24);
      for (const value of [5, longest])
        rig.send({ kind: "shadow", role: 0, version: 1, entries: [{ key: "label", value }] });
      expect(await lines(2)).toEqual(["<温室|-007|-7.3|00beef>", `label ${longest}`]);
      expect(await call("report", 0, "")).toBe(0);
      expect(await rig.until(3000, () => label() === "")).toBe(true);
      for (const args of [{ what: 1 }, { what: "x".repeat(17) }, { a: "1" }])
        expect((await rig.command("call", args)).code).toBe(ERRORS.ARGUMENT.number);
    });

    // A micro:bit has no pin 26.
    if (suite.name === "microbit") return;
    test("a pin changes its direction, and as an open drain lets others pull it low", async () => {
      const { rig, call } = await peripheralsRig(suite);
      for (const [what, level] of [
        ["drive", 1],
        ["release", 0],
        ["release", 1],
        ["release", 0],
        ["open-drain", 0],
        ["open-drain", 1],
      ] as const)
        expect(
          [await call(what, level), await call("read"), rig.board.pinLevel(26)],
          `${what} ${level}`,
        ).toEqual([0, level, level]);
      rig.board.drivePin?.(26, 0);
      expect(await call("read")).toBe(0);
    });
  });
}

export function lackingSuite(suite: BoardSuite): void {
  test(`${suite.name}: every bus and timed pin that it lacks answers NOT_SUPPORTED`, async () => {
    const { call, outcome, errors } = await peripheralsRig(suite);
    const lacking = failed("NOT_SUPPORTED");
    for (const what of [
      "scan",
      "get",
      "put",
      "spi",
      "write",
      "flush",
      "take",
      "search",
      "edges",
      "pixel",
      "servo",
    ])
      expect(await call(what), what).toBe(lacking);
    expect(await call("hz", 50)).toBe(lacking);
    for (const driver of ["bme280", "ds18b20", "dht22"]) {
      expect((await outcome(driver))[0]).toBe(lacking);
      expect(errors(driver)).toEqual([lacking]);
    }
  });
}
