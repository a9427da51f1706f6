/** An app declares what it expects of its C program, and a test stands in for that program in both directions. */
import { expect, test } from "vitest";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { entryId, type HostEntry, type HostNumber, typesCode } from "../../../protocols/host-contract.ts";
import { changesIn, encodeChanges } from "../../../protocols/shadow-times.ts";
import { statesDescribedIn, stoppedReport } from "../../../protocols/state-descriptions.ts";
import { DESCRIPTION_ITEMS as ITEM } from "../../../protocols/table.ts";
import { appWriter } from "../../support/boards/written-app.ts";
import { quickFirmware } from "../../support/typescript/drafts.ts";
import { linesOf, releaseOf } from "../../support/updates/plans.ts";

const write = appWriter();

test("a test drives both directions, and refuses what C could not pass", { timeout: 120_000 }, async () => {
  const fans: number[][] = [];
  const hostFunctions = {
    set_fan: (percent: number, gain: number) => fans.push([percent, gain]),
    is_broken: () => 0,
  };
  const app = await quickFirmware("test/fixtures/apps/cold-room/app.ts", "virtual");
  const { board, gateway, clock } = await app.start({ hostFunctions });
  board.post("door_opened", 2);
  await clock.advance("2s");
  expect(gateway.readings("doors").map(({ value }) => value)).toEqual([2]);
  expect(() => board.post("door_opened", 256)).toThrow("is 256, which is no u8");
  expect(() => board.post("door_opened")).toThrow("takes 1 of the numbers, not 0");
  expect(() => board.post("door_closed")).toThrow('no handler for "door_closed"');
  await gateway.command("fan", { percent: 40 });
  expect(fans).toEqual([[40, Math.fround(0.1)]]);
  await expect(gateway.command("fan", { percent: 300 })).rejects.toThrow('The percent of "set_fan" is 300');
});

test("the build names each declaration that C cannot have", { timeout: 120_000 }, async () => {
  const wrong = {
    'hostFunction("a")': "needs the types of the call",
    'hostFunction<() => void>("a-b")': "becomes a name in C",
    'hostFunction<(on: boolean) => void>("b")': "Pass a boolean as a u8",
    'hostFunction<(a: u8, b: u8, c: u8, d: u8) => void>("c")': "at most 3 numbers",
    'hostFunction<() => string>("d")': "The result must be void",
    'hostEvent<() => u8>("e")': "An event has no result",
    'hostEvent<() => void>("f"), hostFunction<() => void>("f")': "already declared in another way",
  };
  const lines = [
    'import { hostEvent, hostFunction, type u8 } from "tardigrade/app";',
    "export function setup() {",
  ];
  const path = write([...lines, ...Object.keys(wrong).map((line) => `${line};`), "}"], {
    language: "typescript",
  });
  const { message } = await buildApp({ path, board: "virtual" }).catch((error) => error);
  for (const [index, sentence] of Object.values(wrong).entries())
    expect(message).toMatch(new RegExp(`app.ts:${index + 3}:\\d+ .*${sentence}`));
});

test("a plan leaves out a board whose C program does not fit, in either direction", () => {
  const types = (type: HostNumber) => ({ parameters: [{ name: "x", type }] });
  const [fan, door] = [
    { kind: "function", name: "fan", types: types("u8") },
    { kind: "event", name: "door", types: types("u8") },
  ] as const;
  const hexOf = (entry: HostEntry) => {
    const bytes = Buffer.alloc(6);
    bytes.writeUInt16LE(typesCode(entry.types), bytes.writeUInt32LE(entryId(entry)));
    return bytes.toString("hex");
  };
  const untyped = { kind: "function", name: "fan" } as const;
  const kept = [releaseOf(1, { host: [fan, door] })];
  const lines = (program: HostEntry[] | undefined, host: HostEntry[], force = false) =>
    linesOf({ programCalls: program?.map(hexOf).join("") }, { kept, force, release: releaseOf(5, { host }) });
  expect(lines([fan, door], [door, fan])).toBe("");
  expect(lines([untyped], [fan])).toBe("");
  expect(lines([fan], [untyped])).toBe("");
  expect(lines([], [fan])).toMatch(/^left-out: .* it lacks the function fan\. Update the firmware/);
  expect(lines([], [fan], true)).toMatch(/^change: /);
  expect(lines([door], [{ ...door, types: types("i8") }])).toMatch(
    /^left-out: .* its event door has other types/,
  );
  expect(lines([door], [])).toMatch(/^left-out: .* posts the event door that the release does not declare/);
  expect(lines([], [door])).toMatch(/^change: .* without the event door/);
  expect(lines(undefined, [fan])).toMatch(/^unchecked: /);
  expect(lines(undefined, [])).toBe("");
});

test("a stopped app's report keeps the program's states, with their units and changes", () => {
  const entries = Object.entries({ mode: 3, pump: true, target: -18 }).map(([key, value]) => ({
    key,
    value,
  }));
  const descriptions = Uint8Array.of(
    16 | ITEM.switches,
    2,
    1,
    0,
    32 | ITEM.ofProgram,
    0,
    32 | ITEM.unit,
    1,
    75,
  );
  const changes = encodeChanges([1, 2].map((index) => ({ index, uptimeMs: 1000 * index })));
  const live = { kind: "shadow", role: 1, version: 7, entries, descriptions, changes } as const;
  const report = stoppedReport(statesDescribedIn(live), live);
  expect(report).toMatchObject({ version: 7, entries: [{ key: "pump", value: false }, entries[2]] });
  expect(statesDescribedIn(report)[1]).toEqual({ name: "target", isOfProgram: true, unit: "K" });
  expect(changesIn(report)).toEqual(new Map([["target", 2000]]));
});
