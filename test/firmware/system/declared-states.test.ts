// @module-tag slow
/** States that an app describes, on the wire and through a real gateway. */
import { expect, test } from "vitest";
import { buildApp } from "../../../boards/toolchain/build.ts";
import type { Value } from "../../../protocols/messages.generated.ts";
import { statesDescribedIn } from "../../../protocols/state-descriptions.ts";
import { PROTOCOL_MINOR } from "../../../protocols/table.ts";
import { boardRig } from "../../support/boards/board-rig.ts";
import { appWriter } from "../../support/boards/written-app.ts";
import { IS_HUNT } from "../../support/tier.ts";
import { quickFirmware } from "../../support/typescript/drafts.ts";

const write = appWriter();
const IMPORTS =
  'import { after, event, onShadow, shadowBool, stateBool, stateNumber, stateText } from "tardigrade/firmware";';
const FREEZER = [
  IMPORTS,
  'const lamp = shadowBool("lamp", false);',
  'const door = stateBool("doorOpen", false).deviceClass("door").label("Tür");',
  'const point = stateNumber("setPoint", -20).range(-30, -10.1, 0.1).unit("Cel").settable();',
  'const mode = stateText("mode", "cool").choices("cool, defrost,off").settable();',
  'const phase = stateText("phase", "idle");',
  "export function setup(): void {",
  "  after(500, () => { door.report(true); });",
  '  onShadow(() => { if (!door.value || point.value > -10 || !phase.value.equals("idle")) event("fooled"); });',
  "}",
];
const INITIAL = { lamp: false, doorOpen: true, setPoint: -20, mode: "cool", phase: "idle" };

test.each([
  ["assemblyscript", "virtual"],
  ["typescript", "virtual"],
  ...(IS_HUNT ? [["typescript", "pico"] as const] : []),
] as const)(
  "an app in %s on the board %s describes its states, and the gateway holds users to that",
  { timeout: 120_000 },
  async (language, board) => {
    const { gateway, clock } = await (await quickFirmware(write(FREEZER, { language }), board)).start();
    await clock.advance("1s");
    expect(gateway.device().states).toEqual(
      [
        { name: "doorOpen", isReadOnly: true, class: "door", label: "Tür" },
        { name: "setPoint", isReadOnly: false, unit: "Cel", accepts: { min: -30, max: -10.1, step: 0.1 } },
        { name: "mode", isReadOnly: false, accepts: { choices: ["cool", "defrost", "off"] } },
        { name: "phase", isReadOnly: true },
      ].map((state) => ({ ...state, kind: "state" })),
    );
    await expect(gateway.setDesired({ doorOpen: false })).rejects.toThrow('"doorOpen" is read-only');
    await expect(gateway.setDesired({ setPoint: -10 })).rejects.toThrow("from -30 to -10.1, not -10");
    await expect(gateway.setDesired({ mode: "heat" })).rejects.toThrow("one of cool, defrost, off");
    const wanted = { setPoint: -10.1, mode: "defrost", lamp: true };
    await gateway.setDesired({ ...wanted, doorOpen: null });
    expect(gateway.shadow()).toMatchObject({
      reported: { ...INITIAL, ...wanted },
      readOnly: ["doorOpen", "phase"],
    });
  },
);

test("the board itself undoes what a gateway lets through, before the app sees it", async () => {
  const rig = await boardRig(write(FREEZER, { language: "assemblyscript" }));
  rig.board.powerOn();
  rig.board.setLink(true);
  await rig.clock.advance(1000);
  const set = async (version: number, values: Record<string, Value>) => {
    rig.send({
      kind: "shadow",
      role: 0,
      version,
      entries: Object.entries(values).map(([key, value]) => ({ key, value })),
    });
    await rig.clock.advance(100);
    expect(rig.of("shadow").at(-1)?.version).toBe(version);
    return Object.fromEntries(
      rig
        .of("shadow")
        .at(-1)
        ?.entries.map(({ key, value }) => [key, value]) ?? [],
    );
  };
  const wrong = { doorOpen: false, setPoint: 5, mode: "of", phase: "busy" };
  expect(await set(1, wrong)).toEqual(INITIAL);
  await set(2, { setPoint: -30, mode: "off" });
  expect(await set(3, wrong)).toEqual({ ...INITIAL, setPoint: -30, mode: "off" });
  expect(rig.of("event")).toEqual([]);
});

const fullest = (labelChars: number) => [
  IMPORTS,
  ...Array.from({ length: 16 }, (_, at) => {
    const [name, label] = [String(at).padEnd(24, "n"), String(at).padEnd(labelChars, "l")];
    return `${at < 4 ? `stateText("${name}", "${"t".repeat(48)}")` : `stateNumber("${name}", 0.1)`}.label("${label}");`;
  }),
  "export function setup(): void {}",
];

test("the longest entries and descriptions fit into one report", async () => {
  const rig = await boardRig(write(fullest(20), { language: "assemblyscript" }), { minor: PROTOCOL_MINOR });
  rig.board.powerOn();
  rig.board.setLink(true);
  await rig.clock.advance(1000);
  const labels = rig
    .of("shadow")
    .slice(-1)
    .flatMap((report) => statesDescribedIn(report))
    .map(({ label }) => label);
  expect(labels).toEqual(Array.from({ length: 16 }, (_, at) => String(at).padEnd(20, "l")));
});

test.each([
  ["can have 384 bytes", fullest(21)],
  ["takes the lower limit", [IMPORTS, 'export function setup(): void { stateNumber("a", 1).range(5, 0); }']],
  [
    "has the initial value",
    [IMPORTS, 'export function setup(): void { stateText("a", "on").choices("on|off"); }'],
  ],
])("the build refuses a wrong description: %s", async (message, lines) => {
  await expect(
    buildApp({ path: write(lines, { language: "assemblyscript" }), board: "virtual", isDraft: true }),
  ).rejects.toThrow(message);
});

test("an item of a later kind, of no entry, or that is cut short is skipped", () => {
  const descriptions = Uint8Array.of(15, 1, 9, 0, 0, 0x30, 0, 5, 1, 0, 3, 9, 65);
  const entries = [{ key: "a", value: 1 }];
  expect(statesDescribedIn({ kind: "shadow", role: 1, version: 0, entries, descriptions })).toEqual([
    { name: "a", isReadOnly: true },
  ]);
});
