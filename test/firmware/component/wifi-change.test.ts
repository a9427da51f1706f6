// @module-tag slow
// @needs gcc
/** New settings through the gateway, for the real ports on stand-in SDKs. The tests judge what is saved. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { beforeAll, describe, expect, test } from "vitest";
import { changeWifi, type WifiChange } from "../../../host/client/wifi-client.ts";
import { type ChangedSettings, keyOfPassword } from "../../../host/client/wifi-seal.ts";
import { rollbackError } from "../../../host/develop/wifi/change.ts";
import {
  FRAME_MARK,
  HEADER_BYTES,
  isWifiAnswer,
  WIFI_ACTIONS,
  type WifiAction,
} from "../../../protocols/wifi-change.ts";
import { scratchFolder } from "../../support/command-line.ts";
import { benchProgram, DEVICE, SETTINGS, wifiBench } from "../../support/component/wifi-bench.ts";
import { PORTS, portProgram } from "../../support/component/wifi-ports.ts";

const GREENHOUSE = { network: "Greenhouse", password: "thirteen long" };
const NODE_2 = { brokers: "mqtts://node-2" };
const folder = scratchFolder();
const fieldsOf = (...changes: object[]) => Object.values(Object.assign({}, SETTINGS, ...changes));
const isOrder = (bytes: Uint8Array, action: WifiAction) =>
  bytes[0] === FRAME_MARK && !isWifiAnswer(bytes) && WIFI_ACTIONS[bytes[1] ?? 0] === action;

/** Returns the line that types Improv's request for a network. */
function improv({ network, password }: typeof GREENHOUSE): string {
  const texts = [network, password].flatMap((text) => [text.length, ...Buffer.from(text)]);
  const bytes = [...Buffer.from("IMPROV"), 1, 3, texts.length + 2, 1, texts.length, ...texts];
  return `type ${Buffer.from([...bytes, bytes.reduce((sum, byte) => sum + byte)]).toString("hex")}`;
}

test("a Pico W has its old or its new settings after a power cut at any step of saving", () => {
  execFileSync("gcc", ["-O1", "test/fixtures/wifi-board/sectors.c", "-o", join(folder, "sectors")]);
  expect(execFileSync(join(folder, "sectors"), { encoding: "utf8" })).toBe("6400");
});

describe.each(PORTS)("the board %s", (port) => {
  let program: string;
  beforeAll(async () => {
    program = await benchProgram(port);
  }, 240_000);

  async function started(changed: object = {}, ...told: string[]) {
    const bench = await wifiBench(program, changed, ...told);
    const { gateway, clock, world, settle } = bench;
    const usual = { device: DEVICE, key: keyOfPassword(SETTINGS.secret), trialSeconds: 40, waitSeconds: 60 };
    /** Resolves to "kept", or to what the user reads. */
    const begin = (settings: ChangedSettings, more: Partial<WifiChange> = {}) =>
      changeWifi({
        ...usual,
        gateway,
        clock,
        random: world.random,
        settings,
        onStep: () => undefined,
        ...more,
      }).then(
        (outcome) => (outcome.isKept ? "kept" : rollbackError(DEVICE, outcome.reason).message),
        (error: Error) => error.message,
      );
    const change: typeof begin = (...given) => settle(begin(...given));
    const command = (name: string, args = {}) => gateway.request("command", { device: DEVICE, name, args });
    return { ...bench, begin, change, command };
  }

  test("keeps three changes without a restart, and what they leave out", async () => {
    const will = { will: "1apps/pot/state" };
    const authority = { authority: "x".repeat(2048) };
    const { board, change, pass } = await started(will);
    let traffic = "";
    board.loses = (bytes) => {
      traffic += Buffer.from(bytes).toString("latin1");
      return false;
    };
    for (const settings of [GREENHOUSE, authority, NODE_2]) expect(await change(settings)).toBe("kept");
    expect(traffic).not.toMatch(/Greenhouse|thirteen|xxxxxx/);
    await pass(60);
    expect(board).toMatchObject({ boots: 1, host: "node-2", ...authority });
    expect(board.saved.slice(2)).toEqual([fieldsOf(will, GREENHOUSE, authority, NODE_2)]);
    expect(await change({ brokers: `mqtts://${"n".repeat(500)}` })).toContain("do not fit");
  });

  test.each<[string, ChangedSettings, string?]>([
    ["The network refused the password", { ...GREENHOUSE, password: "a wrong one" }],
    ["network not found", { network: "Shed" }],
    ["MQTT_UNREACHABLE", { brokers: "mqtts://node-3", authority: "another" }],
    ["MQTT_LOGIN", { secret: "a wrong one" }],
    ["--new-url", { brokers: "mqtts://elsewhere", secret: "second password" }],
    ["without TLS", { brokers: "mqtt://node-2" }],
    ["its flash did not take them", NODE_2, "fault worn flash"],
  ])("returns to its old settings, and says why: %s", async (words, settings, told = "") => {
    const { board, change, command, settle } = await started({}, "fault dead node-3", told);
    expect(await change(settings)).toContain(words);
    await settle(command("clock"));
    expect(board).toMatchObject({ boots: 1, host: "node-1", authority: "authority", saved: [] });
  });

  test("moves to another gateway, with another password", async () => {
    const { board, change, newGateway } = await started();
    const settings = { brokers: "mqtts://elsewhere", secret: "second password" };
    expect(await change(settings, { newGateway })).toBe("kept");
    expect(board.saved).toEqual([fieldsOf(settings)]);
  });

  test.each<[string, ChangedSettings, string?]>([
    ["refuses settings on such a link", { brokers: "mqtt://node-1" }],
    ["has no password", { secret: "" }],
    ["has another password", { secret: "another" }],
    ["has a program that takes no settings", {}, "fault own MQTT settings"],
  ])("is left alone if it %s", async (words, settings, told = "") => {
    const { board, change } = await started(settings, told);
    expect(await change(NODE_2)).toContain(words);
    expect(board).toMatchObject({ host: "node-1", saved: [] });
  });

  test.each(["piece", "try", "keep"] as const)("ignores a frame %s that was altered", async (action) => {
    const { board, change } = await started();
    board.loses = (bytes) => {
      if (isOrder(bytes, action)) bytes.set([~Number(bytes.at(-1))], bytes.length - 1);
      return false;
    };
    expect(await change(NODE_2)).toContain("has not kept");
    expect(board.saved).toEqual([]);
  });

  test("ignores the frames of an earlier change, although it has the same settings as then", async () => {
    const { board, change, pass, world } = await started();
    const frames: Uint8Array[] = [];
    board.loses = (bytes) => {
      if (bytes[0] === FRAME_MARK && !isWifiAnswer(bytes) && board.saved.length === 0) frames.push(bytes);
      return false;
    };
    await change(NODE_2);
    await change({ brokers: SETTINGS.brokers });
    for (const line of ["", "cut"]) {
      board.tell(line);
      await pass(10);
      for (const frame of frames) world.broker.publish("tardi/lab/pot/down", frame);
      await pass(15);
      expect(board).toMatchObject({ host: "node-1", saved: [fieldsOf(NODE_2), fieldsOf()] });
    }
  });

  test.each(["power cut", "lost frame"])("tells the truth after a %s at any step", async (fault) => {
    const outcomes = new Set<boolean>();
    for (let at = 1, frames = 1; at <= frames; at += 1) {
      const { board, change } = await started();
      frames = 0;
      board.loses = (bytes) => {
        if (bytes[0] !== FRAME_MARK || ++frames !== at) return false;
        if (fault === "power cut") board.tell("cut");
        return true;
      };
      const outcome = await change(NODE_2);
      expect(outcome).toMatch(/^kept|It has restarted/);
      expect(board).toMatchObject(
        outcome === "kept" ? { host: "node-2", saved: [fieldsOf(NODE_2)] } : { host: "node-1", saved: [] },
      );
      outcomes.add(outcome === "kept");
    }
    expect([...outcomes].sort()).toEqual(fault === "power cut" ? [false, true] : [true]);
  });

  test("is reached when it wakes up, and puts off a power-down until the change has ended", async () => {
    const { board, change, command, settle, pass } = await started();
    await settle(command("sleep", { ms: 30_000 }));
    await pass(5);
    expect(await change(NODE_2, { waitSeconds: 5 })).toContain("If it sleeps, give a longer --wait");
    const onStep = (step: string) => step === "trying" && command("sleep", { ms: 1000, deep: 1 });
    expect(await change(NODE_2, { onStep })).toBe("kept");
    expect(board.boots).toBe(1);
    await pass(40);
    expect(board).toMatchObject({ boots: 2, host: "node-2" });
  });

  test("keeps the settings of one of two admins, and tells the other", async () => {
    const { board, begin, settle } = await started();
    const changes = [NODE_2, GREENHOUSE];
    const outcomes = await settle(Promise.all(changes.map((settings) => begin(settings))));
    expect(outcomes.filter((outcome) => outcome.includes("somebody else"))).toHaveLength(1);
    expect(board.saved).toEqual([fieldsOf(changes[outcomes.indexOf("kept")] ?? {})]);
  });

  test("keeps Improv out during a trial, and otherwise builds on its network", async () => {
    const { board, change, clock, pass } = await started({}, "fault dead node-3");
    clock.alarm(10_000, () => board.tell(improv(GREENHOUSE)));
    await change({ brokers: "mqtts://node-3" });
    expect(board.saved).toEqual([]);
    board.tell(improv(GREENHOUSE));
    await pass(30);
    await change(NODE_2);
    expect(board.saved.slice(1)).toEqual([fieldsOf(GREENHOUSE, NODE_2)]);
  });

  test("answers on its cable while it has no settings, although its app has powered it down", async () => {
    const args = ["1", "60", "power-down", "0", "3", "no settings", "0", "1"];
    const options = { input: "tardi-wifi status\n", encoding: "utf8", stdio: "pipe" } as const;
    expect(execFileSync(await portProgram(port), args, options)).toContain("tardi-wifi: off");
  }, 240_000);

  test("gets no frame that is damaged", async () => {
    const { gateway } = await started();
    const asked = gateway.request("wifi/step", { device: DEVICE, action: "ask", base64: "?".repeat(24) });
    await expect(asked).rejects.toMatchObject({ code: "REQUEST_INVALID" });
  });

  test("is told apart from a board whose firmware does not know the frames", async () => {
    const { board, change, command, settle } = await started();
    // The frame then reaches the system as bytes that are no CBOR.
    board.loses = (bytes) => {
      if (bytes[0] === FRAME_MARK && bytes.length === HEADER_BYTES) bytes[0] = FRAME_MARK - 1;
      return false;
    };
    expect(await change(NODE_2)).toContain("before Tardigrade 0.7.0");
    await settle(command("clock"));
  });
});
