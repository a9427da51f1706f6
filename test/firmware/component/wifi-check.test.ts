// @module-tag hunt
// @module-tag release
// @needs gcc
/** The self-test of the Wi-Fi boards, against their ports on stand-in SDKs and a gateway. */
import { beforeAll, describe, expect, test } from "vitest";
import { WIFI_BOARDS } from "../../../boards/definitions/targets.ts";
import { markdown } from "../../../host/develop/board-check/check-report.ts";
import { runWifiChecks } from "../../../host/develop/board-check/run-wifi-checks.ts";
import { WIFI_WIRINGS, type Wiring } from "../../../host/develop/board-check/wiring.ts";
import { benchProgram, DEVICE, wifiBench } from "../../support/component/wifi-bench.ts";
import { PORTS } from "../../support/component/wifi-ports.ts";

test.each(WIFI_BOARDS)("the wires of $name use six pins that can drive, and its analog channel", (board) => {
  const { pins, channel } = WIFI_WIRINGS[board.name] as Wiring;
  const unusable = [...board.reservedPins, ...(board.inputOnlyPins ?? [])];
  expect(new Set(pins.filter((pin) => pin < board.pins && !unusable.includes(pin))).size).toBe(6);
  if (board.firstAdcPin !== undefined) expect(board.firstAdcPin + channel).toBe(pins[5]);
});

describe.each(PORTS)("the check of the board %s", (name) => {
  const wiring = WIFI_WIRINGS[name] as Wiring;
  const { pins, channel } = wiring;
  let program: string;
  beforeAll(async () => {
    program = await benchProgram(name);
  }, 240_000);

  /** `lines` has what the board is told when a check begins whose title has that word. */
  async function check(isQuick: boolean, lines: Record<string, string[]> = {}) {
    const wires = pins.map((pin, index) => `wire ${pin} ${pins[index ^ 1]}`);
    const bench = await wifiBench(
      program,
      {},
      ...wires,
      `analog ${channel} ${pins[5]}`,
      ...(lines.boot ?? []),
    );
    const running = runWifiChecks(
      { ...bench, device: DEVICE, board: name, wiring },
      {
        isQuick,
        withPowerCycle: !isQuick,
        ask: () => bench.board.tell("cut"),
        onStart: (title) => bench.board.tell(...title.split(/\W/).flatMap((word) => lines[word] ?? [])),
        onResult: () => undefined,
      },
    );
    const report = await bench.settle(running);
    const faults = Object.fromEntries(
      report.results.flatMap(({ id, finding }) => (finding ? [[id, finding.saw]] : [])),
    );
    return { report, faults, text: markdown(report, { tardigrade: "1", node: "2", system: "3" }) };
  }

  test("passes a sound board within five minutes, and names neither device nor network", async () => {
    const { report, faults, text } = await check(false);
    expect(faults).toEqual({});
    expect(text).toContain(`Board check of ${name}: 17 of 17 passed`);
    expect(text).not.toMatch(/\bpot\b|Barn|emulated/);
    expect(report.seconds).toBeLessThan(300);
  });

  test("names a missing wire, a late output and a dead watchdog, and goes on between them", async () => {
    const boot = [
      `wire ${pins[2]} 0`,
      `wire ${pins[3]} 0`,
      "analog 99 0",
      "fault no timer",
      "fault no watchdog",
    ];
    expect((await check(false, { boot })).faults).toEqual({
      "wire-second": expect.stringMatching(`no signal passes over GP(IO)?${pins[2]}–`),
      analog: "ARGUMENT",
      limit: expect.stringContaining("on for 100"),
      watchdog: "no connection after a restart",
      "power-cycle": "no answer (COMMAND_TIMEOUT)",
    });
  });

  test.each([
    [{ boot: ["fault no access point"] }, { hello: "the gateway has never heard of the board" }],
    [{ memory: ["cut"] }, { memory: "the board restarted unexpectedly during this check" }],
  ])("ends early after %j", async (lines, expected) => {
    const { faults, report } = await check(true, lines);
    expect(faults).toEqual(expected);
    expect(report.results.at(-1)?.state).toBe("not run");
  });
});
