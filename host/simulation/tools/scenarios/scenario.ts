/**
 * Scenario files, with the verbs of Wokwi's automation scenarios (docs.wokwi.com/wokwi-ci). A file is read
 * whole and held against the wiring before its first step runs.
 */

import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Part } from "../../../../boards/parts/circuit.ts";
import { SerialDevice } from "../../../../boards/parts/serial-device.ts";
import type { Lead } from "../../../../boards/parts/wire.ts";
import { revisionsIn } from "../../../../boards/toolchain/release/file.ts";
import { isTardigradeError, TardigradeError } from "../../../../protocols/error.ts";
import { buildRelease, type FirmwareTest } from "../firmware/firmware.ts";
import type { Control } from "../firmware/part-types.ts";
import { parseDuration } from "../firmware/test-clock.ts";
import { isReleaseFile, readReleaseFile, wiredAppOf } from "../firmware/test-release.ts";
import { controlsOf, type Parts, partOf, type WiredPart, type Wiring } from "../firmware/wiring.ts";
import { manifestBeside, pinIn, pinMaxBeside, valueIn, wiringBeside } from "../firmware/wiring-file.ts";
import { commaRemedy, readYaml, type YamlEntry } from "../firmware/yaml-entry.ts";
import type { MeasuredCost, ScenarioResult } from "./junit.ts";
import { SerialOutput } from "./serial-output.ts";
import type { Reading, Stage, Step } from "./step.ts";
import { expectValue, pathIn, rollBack, setValue, UPDATE, update, VALUE } from "./update-verbs.ts";

export interface Scenario {
  readonly name: string;
  /** The path of its app.ts, or of a released file. */
  readonly app: string;
  readonly revision: string | undefined;
  /** The hardware revisions on which it can run. It is empty if its apps have none, or it names one itself. */
  readonly revisions: readonly string[];
  readonly hasUpdates: boolean;
  readonly steps: readonly { readonly place: string; readonly run: Step }[];
}

interface Verb {
  readonly example: string;
  readonly help: string;
  read(entry: YamlEntry, reading: Reading): Step;
}

const BOARD_IDS = ["board", "pico"];
const DELAY_MS_MAX = 30 * 86_400_000;
const SET_CONTROL = "{ part-id: up, control: pressed, value: 1 }";
const MEASURE = "[delay: 23d, cut-link: 7d]";
const EXPECT_PIN = "{ part-id: board, pin: 7, value: 0 }";

export const VERBS: ReadonlyMap<string, Verb> = new Map(
  Object.entries({
    delay: {
      example: "500ms",
      help: "Advances virtual time by a duration with the unit us, ms, s, m, h or d.",
      read: delay,
    },
    "set-control": {
      example: SET_CONTROL,
      help: "Sets a control of a simulated part, such as a button's `pressed`. You can write `name` in place of `control`.",
      read: setControl,
    },
    "expect-pin": {
      example: EXPECT_PIN,
      help: "Fails unless a pin of `board` (or `pico`), or a lead of a part, has that level now. You can write `name` in place of `pin`, and `expected` in place of `value`.",
      read: expectPin,
    },
    "wait-serial": {
      example: "pump-dry",
      help: "Waits until a text appears after the previous match. It searches the log lines, events and errors that the gateway receives, and the data that `serial` parts receive. Fails after `--timeout`.",
      read: waitSerial,
    },
    "write-serial": {
      example: '"hello\\n"',
      help: "Makes the first `serial` part send a text or a list of bytes to the board.",
      read: writeSerial,
    },
    "set-value": {
      example: VALUE,
      help: "Changes a setting or a state from the gateway. The value may be a list or a record, such as `{ low: 2, high: 8 }`. Fails if the app has no such name, unless the scenario has an `update`.",
      read: setValue,
    },
    "expect-value": {
      example: VALUE,
      help: "Fails unless the board reports that value for a setting or a state now.",
      read: expectValue,
    },
    "power-cut": {
      example: "1s",
      help: "Cuts the board's power for that time.",
      read: powerCut,
    },
    "cut-link": {
      example: "7d",
      help: "Takes the board's network away for that time.",
      read: cutLink,
    },
    measure: {
      example: MEASURE,
      help: "Runs a list of steps, and prints the [battery's life and the bytes a day](../guides/battery.md#estimate-the-batterys-life). Fails if they miss the `budget` of wiring.yaml.",
      read: measure,
    },
    update: {
      example: UPDATE,
      help: "Updates the board to an app.ts or a released file, and fails unless the board confirms it. The optional `cut-power` is `sending`, `restarting`, `trial` or a time.",
      read: update,
    },
    "roll-back": {
      example: "true",
      help: "Returns to the release before the last update.",
      read: rollBack,
    },
  }),
);

/** Throws CONFIG_INVALID, FILE_UNREADABLE. `app` is for a file that names none. */
export function readScenario(
  file: string,
  options: { readonly app?: string; readonly revision?: string | undefined } = {},
): Scenario {
  const root = readYaml(file);
  const { get, need } = root.fields(
    ["name", "version", "author", "description", "app", "revision", "steps"],
    "steps: [delay: 1s]",
  );
  get("version")?.oneOf(["1", "1.0"]);
  const named = get("app");
  const app = named === undefined ? (options.app ?? join(dirname(file), "app.ts")) : pathIn(named, file);
  if (!existsSync(app))
    (get("app") ?? root).refuse(`there is no ${app}; name the app by "app: PATH" or --app`);
  const own = get("revision")?.text();
  // A scenario's steps are checked against a wiring, so it is read for the first revision unless one is given.
  const known = revisionsAt(app);
  const revision =
    own ?? options.revision ?? (isReleaseFile(app) ? undefined : manifestBeside(app)?.revision) ?? known[0];
  const wiredApp = wiredAppOf(app);
  const reading = {
    file,
    app: wiredApp,
    wiring: wiringBeside(wiredApp, revision),
    releases: new Set<string>(),
  };
  const steps = stepsIn(need("steps"), '"- delay: 1s"', reading);
  const isChosen = own !== undefined || manifestBeside(app)?.revision !== undefined;
  const revisions = isChosen ? [] : known;
  return {
    name: get("name")?.text() ?? file,
    app,
    revision,
    revisions,
    hasUpdates: reading.releases.size > 0,
    steps,
  };
}

/** A release without revisions runs on all those that its project has by now. */
function revisionsAt(app: string): readonly string[] {
  const released = isReleaseFile(app) ? revisionsIn(readReleaseFile(app)) : [];
  return released.length > 0 ? released : Object.keys(manifestBeside(wiredAppOf(app))?.revisions ?? {});
}

/** Up to the first step that fails. */
export async function runScenario(
  { steps }: Scenario,
  test: FirmwareTest<Parts>,
  timeoutMs: number,
  releaseAt: Stage["releaseAt"] = buildRelease,
): Promise<Pick<ScenarioResult, "failure" | "output" | "costs">> {
  const devices = Object.values(test.parts).filter((part) => part instanceof SerialDevice);
  const output = new SerialOutput(test.gateway.records, devices);
  const costs: MeasuredCost[] = [];
  const failure = await runSteps(steps, { ...test, output, timeoutMs, releaseAt, costs });
  return {
    ...(failure !== undefined && { failure }),
    ...(costs.length > 0 && { costs }),
    output: output.text,
  };
}

async function runSteps(steps: Scenario["steps"], stage: Stage): Promise<string | undefined> {
  for (const { place, run } of steps) {
    const failure = await run(stage).catch((error: unknown) => {
      if (isTardigradeError(error)) return error.message;
      throw error;
    });
    if (failure !== undefined) return `${place}: ${failure}`;
  }
  return undefined;
}

function stepsIn(list: YamlEntry, example: string, reading: Reading): Scenario["steps"] {
  return list.items(example).map((item) => ({ place: item.place, run: stepOf(item, reading) }));
}

function stepOf(item: YamlEntry, reading: Reading): Step {
  // Wokwi lets a step have a name.
  const [entry = item, second] = item.entries('"- delay: 1s"').filter(({ name }) => name !== "name");
  const what = entry === item ? "this step has no verb" : `"${entry.name}" is not a verb`;
  const verb = VERBS.get(entry.name) ?? entry.refuse(`${what}; write one of ${[...VERBS.keys()].join(", ")}`);
  second?.refuse(
    VERBS.has(second.name)
      ? `a step can have only one verb; put "- " before ${second.name}`
      : `${second.name} is at the same level as ${entry.name}; indent what belongs to it, as in ${entry.name}: ${verb.example}`,
  );
  return verb.read(entry, reading);
}

export function durationIn(entry: YamlEntry): number {
  const text = entry.text();
  const ms = parseDuration(text);
  const remedy = commaRemedy(text) || "; write 500ms, 1.5s or 10m";
  if (!(ms <= DELAY_MS_MAX)) entry.refuse(`"${text}" is not a time with a unit, up to 30d${remedy}`);
  return ms;
}

function delay(entry: YamlEntry): Step {
  const ms = durationIn(entry);
  return async ({ clock }) => void (await clock.advance(ms));
}

function powerCut(entry: YamlEntry): Step {
  const ms = durationIn(entry);
  return async ({ board }) => void (await board.powerCut(ms));
}

function cutLink(entry: YamlEntry): Step {
  const ms = durationIn(entry);
  return async ({ board }) => void (await board.cutLink(ms));
}

function measure(entry: YamlEntry, reading: Reading): Step {
  const steps = stepsIn(entry, MEASURE, reading);
  return async (stage) => {
    const cost = await stage.board.measure(async () => {
      const failure = await runSteps(steps, stage);
      if (failure !== undefined) throw new TardigradeError("ARGUMENT", failure);
    });
    return void stage.costs.push({ ...cost, table: cost.table() });
  };
}

function setControl(entry: YamlEntry, { wiring }: Reading): Step {
  const { need } = entry.fields(["part-id", "control", "name", "value"], SET_CONTROL);
  const id = need("part-id");
  if (wiring.length === 0) id.refuse("the app has no parts; name them in a wiring.yaml beside it");
  const wired = partIn(id, wiring) as WiredPart;
  const controls = controlsOf(wired);
  const kind = typeof wired.type === "string" ? wired.type : "part of your own";
  if (controls.size === 0) id.refuse(`${wired.name} is a ${kind}, which has no control; name an input`);
  const name = need("control", "name").oneOf([...controls.keys()], `control of ${wired.name}`);
  const control = controls.get(name) as Control;
  const value = valueIn(need("value"), control);
  return async ({ parts }) => void control.set(parts[wired.name] as Part, value);
}

function expectPin(entry: YamlEntry, { wiring, app }: Reading): Step {
  const { get, need } = entry.fields(["part-id", "pin", "name", "value", "expected"], EXPECT_PIN);
  const id = get("part-id");
  const wired = id && partIn(id, wiring, BOARD_IDS);
  const pin =
    wired === undefined
      ? pinIn(need("pin", "name"), pinMaxBeside(app))
      : leadIn(need("pin", "name"), wired).pin;
  const wanted = need("value", "expected").bit();
  return async ({ board }) => {
    const level = board.pin(pin);
    if (level === wanted || (wanted === 1 && level === 0xffff)) return undefined;
    return `GP${pin} is ${level > 1 ? `PWM of duty ${level}` : level}, not ${wanted}.`;
  };
}

function waitSerial(entry: YamlEntry): Step {
  const text = entry.text();
  return async ({ clock, output, timeoutMs }) => {
    try {
      return void (await clock.until(() => output.take(text), timeoutMs));
    } catch (error) {
      if (!isTardigradeError(error) || error.code !== "TIMED_OUT") throw error;
      return `"${text}" did not appear within ${timeoutMs / 1000} s; raise --timeout to wait longer.`;
    }
  };
}

function writeSerial(entry: YamlEntry, { wiring }: Reading): Step {
  const { name } =
    wiring.find(({ type }) => type === "serial") ??
    entry.refuse("nothing is wired to a UART; add a part of type serial to wiring.yaml");
  const byte = (item: YamlEntry) => item.number({ low: 0, high: 255, isWhole: true });
  const data = entry.isList ? entry.items("[13, 10]").map(byte) : entry.text();
  return async ({ parts }) => void (parts[name] as SerialDevice).send(data);
}

/** Undefined for one of `others`. */
function partIn(entry: YamlEntry, wiring: Wiring, others: readonly string[] = []): WiredPart | undefined {
  const id = entry.oneOf([...wiring.map(({ name }) => name), ...others], "part of the wiring");
  return wiring.find(({ name }) => name === id);
}

function leadIn(entry: YamlEntry, wired: WiredPart): Lead {
  const { leads } = partOf(wired);
  return leads[entry.oneOf(Object.keys(leads), `lead of ${wired.name}`)] as Lead;
}
