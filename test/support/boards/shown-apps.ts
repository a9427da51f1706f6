/**
 * Finds the apps with a load that the README, the manual's first path, the examples and `tardi init` show, and runs them through
 * a dead sensor, an outage and a crash. The judge sees only the relays at the pins.
 */
import { existsSync } from "node:fs";
import { dirname, join, posix } from "node:path";
import { expect } from "vitest";
import { Ds18b20 } from "../../../boards/parts/ds18b20.ts";
import { Ds3231 } from "../../../boards/parts/ds3231.ts";
import { Relay } from "../../../boards/parts/relay.ts";
import { appFiles } from "../../../host/develop/project-template.ts";
import { buildFirmware } from "../../../host/exports/testing.ts";
import type { FirmwareTest } from "../../../host/simulation/tools/firmware/firmware.ts";
import type { Parts } from "../../../host/simulation/tools/firmware/wiring.ts";
import { CAPABILITIES } from "../../../protocols/table.ts";
import { blocks, read } from "../documents.ts";
import { repositoryFiles } from "../repository-files.ts";
import { appWriter } from "./written-app.ts";

const ROOT = join(import.meta.dirname, "../../..");
/** An output is a load unless its name says that it is a light, or a sensor's supply. */
const LOAD = /const (?!led|lamp|supply)(\w+) =[^;]*?new (?:Switch\([^,]+, |Output\()(\d+)([^)]*)\)/g;
/** An app gets this long to notice what has happened. */
const GRACE_MINUTES = 4;
const WATCHED_MINUTES = 4;
/** An app may try a load briefly, to see whether its sensor is back. */
const ON_SHARE_MAX = 0.1;

type Unit = Pick<FirmwareTest<Parts>, "board" | "gateway" | "parts">;

interface Story {
  /** Makes the app want its loads, or with false takes away the reason that its sensors see. */
  readonly want: (unit: Unit, isWanted: boolean) => unknown;
  /** What a person does first. */
  readonly ask?: (unit: Unit) => Promise<unknown>;
  /** The loads that are meant to run without a sensor. */
  readonly safeOn?: readonly string[];
  /** The app lets a load run for so long, whatever its sensors do. It replaces the usual grace. */
  readonly limitMinutes?: number;
}

export interface ShownApp {
  readonly name: string;
  readonly source: string;
  /** A page's app has none. */
  readonly path?: string;
}

const probes =
  (wanted: number, other: number): Story["want"] =>
  ({ parts }, isWanted) => {
    for (const part of Object.values(parts))
      if (part instanceof Ds18b20) part.celsius = isWanted ? wanted : other;
  };
const set = (part: unknown, values: object): unknown => Object.assign(part as object, values);
const nothing = (): void => {};

const STORIES: Readonly<Record<string, Story>> = {
  "docs/guides/firmware.md, cooling": { want: probes(30, 5) },
  "docs/guides/firmware-control.md, heater": { want: probes(5, 30) },
  // It has no sensor, and `afterPowerCut` says that it always runs.
  "docs/guides/firmware-control.md, pump": { want: nothing, safeOn: ["pump"] },
  "docs/guides/schedules.md, feeding": { want: nothing },
  "docs/examples/brewery/air": {
    want: ({ parts }, isWanted) => set(parts.sensor, { ppm: isWanted ? 6000 : 500 }),
    safeOn: ["fan", "horn"],
  },
  "docs/examples/brewery/tank": {
    want: probes(30, 5),
    ask: ({ gateway }) => gateway.setDesired({ mode: "manual" }),
  },
  "docs/examples/cold-chain/freezer": {
    want: probes(-10, -30),
    ask: ({ gateway }) => gateway.command("defrost"),
    safeOn: ["compressor"],
    limitMinutes: 20,
  },
  "docs/examples/irrigation/pump": {
    want: nothing,
    ask: ({ gateway }) => gateway.setDesired({ running: true }),
    limitMinutes: 30,
  },
  "docs/examples/irrigation/valve": {
    want: nothing,
    ask: ({ gateway }) => gateway.setDesired({ open: true }),
    limitMinutes: 30,
  },
  "firmware/apps/cellar-pump": {
    want: ({ parts }, isWanted) => [set(parts.float, { isPressed: isWanted }), set(parts.flow, { hertz: 2 })],
  },
  "firmware/apps/greenhouse": {
    want: ({ board }, isWanted) => [
      board.setAnalog(0, isWanted ? 0.7 : 0.4),
      board.setAnalog(1, isWanted ? 0.1 : 0.8),
    ],
    limitMinutes: 20,
  },
  "firmware/apps/heating": { want: probes(10, 30) },
  "firmware/apps/pump-group": {
    want: ({ parts }, isWanted) => set(parts.flow, { hertz: isWanted ? 2 : 0 }),
    limitMinutes: 1,
  },
  "firmware/apps/tank": { want: probes(30, 5), ask: ({ gateway }) => gateway.setDesired({ mode: "hold" }) },
};

export function shownApps(): readonly ShownApp[] {
  const [, firstPath = ""] = read("docs/README.md").split("\n## ");
  const pages = [...firstPath.matchAll(/\]\((.+?\.md)\)/g)].map(([, page = ""]) => posix.join("docs", page));
  const inPages = ["README.md", ...pages, "docs/guides/schedules.md"].flatMap((page) =>
    blocks(page, "ts firmware").map((source) => ({
      name: `${page}, ${/new Switch\("(\w+)/.exec(source)?.[1]}`,
      source,
    })),
  );
  const inFolders = repositoryFiles()
    .filter((path) => /^(docs\/examples|firmware\/apps)\/.*\/app\.ts$/.test(path))
    .map((path) => ({ name: posix.dirname(path), source: read(path), path: join(ROOT, path) }));
  const template = { name: "tardi init", source: appFiles("new")["app.ts"] ?? "" };
  return [...inPages, ...inFolders, template].filter(({ source }) => source.search(LOAD) >= 0);
}

/** Wires an app that has no wiring.yaml. A relay is the usual module unless the app says that it is off at the low level. */
function partsOf(source: string): Parts {
  const parts: Record<string, Parts[string]> = {};
  for (const [, name = "", pin, options = ""] of source.matchAll(LOAD))
    parts[name] = new Relay({ pin: Number(pin), on: options.includes('"low"') ? "high" : "low" });
  for (const [, pin] of source.matchAll(/new OneWire\((\d+)/g))
    parts.probe = new Ds18b20({ pin: Number(pin) });
  for (const [, sda, scl] of source.matchAll(/Ds3231\(new I2c\((\d+), (\d+)/g))
    parts.clock = new Ds3231({ sda: Number(sda), scl: Number(scl) });
  return parts;
}

function killSensors({ board, parts }: Unit): void {
  for (const [name, part] of Object.entries(parts))
    if (!(part instanceof Relay || ["number", "line"].includes(name))) board.unplug(name);
  // A loose analog input reads 0.
  for (const channel of [0, 1]) board.setAnalog(channel, 0);
}

/** Returns a function that fails if a load of the app stays on wrongly. */
export function judgeOfPins(): (app: ShownApp) => Promise<void> {
  const write = appWriter();
  const capabilities = Object.keys(CAPABILITIES).filter((one) => one !== "sleep");
  return async ({ name, source, path = write([source], { language: "typescript", capabilities }) }) => {
    const story = STORIES[name];
    if (story === undefined) throw new Error(`Add ${name} to the stories, and say what starts its loads.`);
    const firmware = await buildFirmware(path, { board: "virtual" });
    const isWired = existsSync(join(dirname(path), "wiring.yaml"));
    const findings: string[] = [];
    for (const event of ["a dead sensor", "an outage", "a crash"] as const) {
      // The feeder has a meal at 08:00.
      const options = {
        at: "2026-01-05T07:59Z",
        timeZone: "UTC",
        ...(!isWired && { parts: partsOf(source) }),
      };
      const started = source.includes("new Group(")
        ? await firmware.startGroup()
        : await firmware.start(options);
      const { clock } = started;
      const units = ("members" in started ? started.members : [started]) as readonly Unit[];
      const relays = units.flatMap(({ parts }) =>
        Object.entries(parts).flatMap(([load, part]) => (part instanceof Relay ? { load, part } : [])),
      );
      for (const unit of units) story.want(unit, true);
      for (const unit of units) await story.ask?.(unit);
      const runs = (): boolean => relays.some(({ part }) => part.isOn);
      await clock.advance("2s");
      for (let waits = 0; waits < 60 && !runs(); waits += 1) await clock.advance("10s");
      expect(runs(), `a load runs before ${event}`).toBe(true);

      for (const unit of units) {
        if (event === "a dead sensor") killSensors(unit);
        else await unit.board.cutLink();
        if (event !== "a dead sensor") story.want(unit, false);
        if (event === "a crash") await unit.board.reset();
      }
      if (event !== "a crash") await clock.advance(`${story.limitMinutes ?? GRACE_MINUTES}m`);
      const watched = relays.map((relay) => ({ ...relay, onMs: 0 }));
      for (let ms = 0; ms < WATCHED_MINUTES * 60_000; ms += 5000) {
        for (const one of watched) one.onMs += one.part.isOn ? 5000 : 0;
        await clock.advance(5000);
      }
      for (const { load, onMs } of watched) {
        const isMeant = story.safeOn?.includes(load) && (event !== "an outage" || story.want === nothing);
        const share = onMs / (WATCHED_MINUTES * 60_000);
        if (!isMeant && share > ON_SHARE_MAX)
          findings.push(`After ${event}, ${load} ran for ${onMs / 1000} s.`);
      }
    }
    expect(findings).toEqual([]);
  };
}
