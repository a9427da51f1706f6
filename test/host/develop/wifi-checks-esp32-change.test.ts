/** A board with a radio: its checks through a gateway, and its settings by cable. */
import { describe, expect, test } from "vitest";
import { GatewaySession } from "../../../host/develop/board-check/gateway-session.ts";
import { runWifiChecks } from "../../../host/develop/board-check/run-wifi-checks.ts";
import { wifiChecks } from "../../../host/develop/board-check/wifi-checks.ts";
import { PICO_WIRING } from "../../../host/develop/board-check/wiring.ts";
import { prepareChange } from "../../../host/develop/wifi/change.ts";
import {
  awaitEsp32Online,
  brokersOf,
  eraseEsp32Wifi,
  explained,
  saveEsp32Wifi,
} from "../../../host/develop/wifi/esp32.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { ERRORS } from "../../../protocols/table.ts";
import { HastyClock } from "../../support/hasty-clock.ts";

describe("a check through the gateway", () => {
  type Args = Record<string, number>;
  interface Script {
    /** Returns what differs from an online board in its fourth boot. */
    readonly seen?: (nowMs: number) => object;
    readonly answer?: (name: string, args: Args, clock: HastyClock) => number | undefined;
  }

  /** The time begins at one second. The board stores a number, which takes 2.5 ms. */
  function targetOf({ seen, answer }: Script) {
    const [clock, sent] = [new HastyClock(), [] as object[]];
    let mark = 7;
    clock.nowMs = 1000;
    const request = async (verb: string, { name, args }: { name: string; args: Args }) => {
      if (verb === "device") return { state: "online", boot: 4, ...seen?.(clock.nowMs - 1000) };
      sent.push({ name, ...args });
      mark = args.value ?? mark;
      return { result: answer?.(name, args, clock) ?? mark * 2 ** 26 + 2500 };
    };
    return { gateway: Object({ request }), device: "a", board: "pico-w", wiring: PICO_WIRING, clock, sent };
  }

  async function run(id: string, script: Script, isQuick = true) {
    const target = targetOf(script);
    const session = new GatewaySession(target);
    await session.refresh();
    const check = wifiChecks(PICO_WIRING).find((one) => one.id === id) ?? expect.fail(id);
    const { finding, figures } = await check.run({
      session,
      isQuick,
      ask: () => {},
      began: { boardUs: 0, hostMs: 1000, roundTripMs: 4 },
    });
    return {
      ...target,
      result: [finding?.saw ?? "sound", ...figures.map(({ value }) => Number(value.toFixed(2)))],
    };
  }

  test.each([
    [true, 1007, ["sound", 1000, 1007]],
    [true, 1008, ["half of the answers took 1001 ms or more", 1001, 1008]],
    [false, 100, ["sound", 51, 100]],
  ])("times the answers (quick: %s), the first of which takes %i ms", async (isQuick, firstMs, result) => {
    let tripMs = firstMs;
    expect(
      (await run("link", { answer: (_name, _args, clock) => (clock.nowMs += tripMs--) }, isQuick)).result,
    ).toEqual(result);
  });

  test.each([
    [-84, ["sound", -84]],
    [-85, ["-85 dBm", -85]],
    [undefined, ["no report of the signal"]],
  ])("judges a signal of %s dBm", async (signalDbm, result) => {
    const { clock, result: found } = await run("signal", {
      seen: (nowMs) => (nowMs > 0 ? { resources: { signalDbm } } : {}),
    });
    expect([found, clock.nowMs]).toEqual([result, signalDbm ? 1250 : 61_000]);
  });

  test.each([
    [22, "sound"],
    [18, "sound"],
    [22.1, "the output was on for 22.1 ms"],
    [17.9, "the output was on for 17.9 ms"],
  ])("takes the shortest of three pulses, %d ms", async (ms, saw) => {
    const pulses = [90, 90, ms, 1];
    const { result, clock } = await run("limit", { answer: () => 1000 * (pulses.shift() ?? 0) });
    expect([result, clock.nowMs]).toEqual([[saw, ms], 1750]);
  });

  test("stores a new number, names the pins in each command, and allows half of each round trip for the clock", async () => {
    const { result, sent } = await run("flash", {});
    const pins = Number.parseInt(
      [27, 6, 16, 15, 17, 14].map((pin) => pin.toString(2).padStart(6, "0")).join(""),
      2,
    );
    expect([result, sent[1]]).toEqual([["sound", 2.5], { name: "store", value: 8, pins, channel: 1 }]);
    expect((await run("crystal", { answer: () => 10_000_000 })).result).toEqual(["sound", 0, 200]);
  });

  test.each([
    [250, 70_250, ["sound", 70.25]],
    [250, 70_500, ["the board did not come back"]],
    [10_250, 11_000, ["the board stayed online"]],
  ])("lets the board sleep, and it is offline from %i to %i ms", async (fromMs, toMs, expected) => {
    const { result, sent } = await run("sleep", {
      seen: (nowMs) => (nowMs >= fromMs && nowMs < toMs ? { state: "offline" } : {}),
    });
    expect([result, sent[0]]).toMatchObject([expected, { name: "sleep", ms: 10_000 }]);
  });

  test.each([
    ["power-down", 70_000, 5, ["sound", 70], { name: "sleep", ms: 10_000, deep: 1 }],
    ["power-down", 70_250, 5, ["no connection after a restart"], {}],
    ["watchdog", 60_000, 5, ["sound", 60], { name: "fail", hang: 1 }],
    ["watchdog", 250, 6, ["boot 6, with the number 8", 0.25], {}],
    ["power-cycle", 240_000, 5, ["sound"], {}],
    ["power-cycle", 240_250, 5, ["no connection after a restart"], undefined],
  ])("after the %s the board is back at %i ms, in boot %i", async (id, backMs, boot, expected, command) => {
    const { result, sent } = await run(id, { seen: (nowMs) => (nowMs >= backMs ? { boot } : {}) });
    expect([result, sent[2]]).toMatchObject([expected, command]);
  });

  test("tells a board's refusal from the gateway's, and names a board that is absent or has another app", async () => {
    const failing = (error: Error) => () => {
      throw error;
    };
    const refusal = new TardigradeError("COMMAND_FAILED", "No.", { context: { deviceCode: "APP_TRAP" } });
    const codeAfter = (script: Script) => new GatewaySession(targetOf(script)).command("fail");
    expect([await codeAfter({}), await codeAfter({ answer: failing(refusal) })]).toEqual([
      { code: 0 },
      { code: ERRORS.APP_TRAP.number },
    ]);
    await expect(codeAfter({ answer: failing(new TardigradeError("FORBIDDEN", "No.")) })).rejects.toThrow(
      "No.",
    );
    const greeting = async (seen: () => object) =>
      (await runWifiChecks(targetOf({ seen }), Object({ onStart: () => {}, onResult: () => {} }))).results[0]
        ?.finding?.saw;
    expect(await greeting(failing(new TardigradeError("DEVICE_UNKNOWN", "No.")))).toBe(
      "the gateway has never heard of the board",
    );
    expect(await greeting(() => ({ state: "offline" }))).toBe("the board is offline");
    expect(await greeting(() => ({ app: "check-wifi", version: "0" }))).toBe("the app check-wifi 0");
    await expect(greeting(failing(new TardigradeError("FORBIDDEN", "No.")))).rejects.toThrow("No.");
  });
});

describe("an ESP32 on its cable", () => {
  const PORT = { port: "test" };
  /** `answer` gets the second word of each line. */
  function board(answer: (word: string, nowMs: number) => string | undefined) {
    const [clock, pieces, words] = [new HastyClock(), [] as number[], [] as string[]];
    let [received, hear, isOpen] = ["", (_bytes: Uint8Array) => {}, true];
    const write = (bytes: Uint8Array): void => {
      pieces.push(bytes.length);
      received += bytes;
      const [, word] = /tardi-wifi (\w+).*\n$/.exec(received) ?? [];
      if (word === undefined) return;
      received = "";
      words.push(word);
      const text = answer(word, clock.nowMs);
      if (text) hear(Buffer.from(`tardi-wifi: ${text}\n`));
    };
    const stream = {
      write,
      onData: (listener: typeof hear) => (hear = listener),
      close: () => (isOpen = false),
    };
    return {
      computer: Object({ clock, ports: { open: async () => stream } }),
      clock,
      pieces,
      words,
      isOpen: () => isOpen,
    };
  }

  // A request takes 25 ms, and a second passes between two of them.
  test.each([
    ["online", false, "done", 25],
    ["off", false, "Wi-Fi: off. Name a network", 25],
    ["error 1", false, "Wi-Fi: error 1.", 25],
    ["off", true, "Wi-Fi: off.", 1025],
    ["wrong password", false, "Wi-Fi: wrong password. Give", 12_325],
    ["joining", false, "After 60 s, the board's Wi-Fi status is still: joining.", 60_500],
  ])(
    "that says %s (restarting: %s) ends with %s after %i ms",
    async (status, isRestarting, outcome, afterMs) => {
      const { computer, clock, isOpen } = board(() => status);
      const ended = await awaitEsp32Online(PORT, computer, { isRestarting }).then(
        () => "done",
        (error) => error.message,
      );
      // The first request only finds out whether the firmware answers.
      expect([ended, clock.nowMs - 25, isOpen()]).toEqual([expect.stringContaining(outcome), afterMs, false]);
    },
  );

  test.each([
    [["damaged", "forgotten"], "done"],
    [["damaged", "damaged"], "(damaged). Try another cable."],
    [["not saved"], "Its NVS partition may be full."],
    [["online", "forgotten"], "done"],
  ])("that answers a change with %j ends with %s", async (answers, outcome) => {
    const left = [...answers];
    const { computer } = board((word) => (word === "status" ? "off" : left.shift()));
    expect([
      await eraseEsp32Wifi(PORT, computer).then(
        () => "done",
        (error) => error.message,
      ),
      left,
    ]).toEqual([expect.stringContaining(outcome), []]);
  });

  test("gets its settings in small pieces, and no password unless it answers within ten tries", async () => {
    const options = { ...PORT, network: "net", gateway: "plant.test", tls: false };
    const [sound, silent] = [board((word) => (word === "set" ? "saved" : "off")), board(() => undefined)];
    await saveEsp32Wifi("a", options, sound.computer, async () => ["password", "secret"]);
    await expect(saveEsp32Wifi("a", options, silent.computer, () => expect.fail())).rejects.toThrow(
      "does not answer",
    );
    expect([sound.words, Math.max(...sound.pieces), silent.words.length, silent.clock.nowMs]).toEqual([
      ["status", "set"],
      32,
      10,
      10_250,
    ]);
    for (const [more, message] of [
      [{ ca: "x" }, "--ca has no effect"],
      [{ tls: true, board: "pico-w" }, "knows no public authorities"],
      [{ port: undefined }, "Name the board's serial port"],
      [{ site: "A!" }, "A site's name"],
    ] as const)
      await expect(
        saveEsp32Wifi("a", { ...options, ...more }, sound.computer, () => expect.fail()),
      ).rejects.toThrow(message);
    expect([brokersOf("a, b:1", true), brokersOf("a", false)].flat().map(({ port }) => port)).toEqual([
      8883, 1, 1883,
    ]);
    expect(explained(`error ${ERRORS.APP_TRAP.number}`)).toContain("not connected to the broker (APP_TRAP)");
  });
});

describe("a change over the air", () => {
  async function prepared(options: object, hash: string | undefined, ...answers: string[]) {
    let asked: readonly string[] = [];
    const { key, settings } = await prepareChange("a", options, hash, async (questions) => {
      asked = questions;
      return answers;
    });
    return { asked, key: key.toString("hex").slice(0, 8), settings };
  }

  test("asks only for the passwords that it needs", async () => {
    expect(
      await prepared({ network: "net", newPassword: true }, undefined, "password", " abc ", " new "),
    ).toEqual({
      asked: ["Password of the network net", "Password of the device a", "New password of the device a"],
      // The SHA-256 of "abc" begins with these digits (FIPS 180-2, B.1).
      key: "ba7816bf",
      settings: { network: "net", password: "password", secret: "new" },
    });
    expect(await prepared({ gateway: "plant.test", ca: false }, "0123456789")).toEqual({
      asked: [],
      key: "01234567",
      settings: { brokers: "mqtts://plant.test:8883", authority: "" },
    });
  });

  test.each([
    [{}, [], "Name what changes"],
    [{ network: "" }, [], "A Wi-Fi network's name"],
    [{ network: "net" }, ["short"], "A Wi-Fi password"],
    [{ gateway: "a,b,c,d,e,f" }, [], "Name at most 5 nodes"],
    [{ newPassword: true }, ["x".repeat(129)], "A device's password"],
  ])("refuses %j", (options, answers, message) =>
    expect(prepared(options, "00", ...answers)).rejects.toThrow(message),
  );
});
