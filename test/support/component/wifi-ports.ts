/** Builds the real files of a Wi-Fi board's port for this machine, against a stand-in for its SDK. */
import { execFile } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { type WifiBoard, wifiBoard } from "../../../boards/definitions/targets.ts";
import { cacheFolder } from "../../../boards/toolchain/cache/cache.ts";
import { buildAppComponent } from "../../../boards/toolchain/component/app-component.ts";
import { writeComponent } from "../../../boards/toolchain/component/files.ts";
import { run } from "../../../boards/toolchain/to-c/tools.ts";
import { cachedOnce } from "../build-once.ts";
import { byTier } from "../tier.ts";
import { keyOf } from "./programs.ts";

const FIXTURES = join(import.meta.dirname, "../../fixtures/wifi-ports");
/** pico-sdk.test.ts runs the Pico's files for the buses, the flash and the clock, on the real SDK. */
export const COMPILED = /^(src\/|port\/.*esp-idf).*\.c$|^port\/.*-(console|improv|interrupts|wifi)\.c$/;
/** The optimizer takes most of the time of a build, and gains it back only over many seeds. */
const FLAGS = [
  byTier({ short: "-O0", hunt: "-O1" }),
  "-Wall",
  "-Werror",
  "-ffunction-sections",
  "-Wl,--gc-sections",
];

export type Port = "esp32-c3" | "pico-w";
/** Each port needs programs of its own, and gcc takes about ten seconds for each. */
export const PORTS: readonly Port[] = byTier({ short: ["esp32-c3"], hunt: ["esp32-c3", "pico-w"] });
/** A name that test/fixtures/wifi-ports knows, and the seconds at which the fault begins and ends. */
export type Fault = readonly [name: string, from: number, to: number];

/** Returns the names of the C files that stand in for a board's SDK. */
export function standInsOf({ sdk }: WifiBoard): string[] {
  return readdirSync(FIXTURES).filter((name) => name.startsWith(sdk) && name.endsWith(".c"));
}

/** With the public key `trusted`, the board takes updates. */
export async function portProgram(port: string, app = "app.ts", trusted?: string): Promise<string> {
  const board = wifiBoard(port) as WifiBoard;
  const options = { usesMqtt: true, board, key: trusted };
  const component = await buildAppComponent(join(FIXTURES, app), board.sdk, options);
  const files = new Map(component.files);
  // This machine cannot run the app of a base, so the fault "base" makes only the Wi-Fi's file act as in one.
  for (const [path, text] of component.files)
    if (path.endsWith("esp-idf-wifi.c"))
      files.set(path, text.replaceAll("TARDI_IS_BASE", 'has_fault("base")'));
  for (const name of readdirSync(FIXTURES).filter((one) => /\.[ch]$/.test(one)))
    files.set(`sdk/${name}`, readFileSync(join(FIXTURES, name), "utf8"));
  for (const [path, text] of component.files)
    for (const [, header] of path.startsWith("port/") ? text.matchAll(/#include "(.+)"/g) : [])
      if (!files.has(`port/${header}`) && !files.has(`include/${header}`))
        files.set(`sdk/${header}`, `#include "${board.sdk}-stand-in.h"\n`);
  const sources = [...files.keys()].filter((path) => COMPILED.test(path));
  const fixtures = ["world.c", "gateway.c", ...standInsOf(board)].map((name) => `sdk/${name}`);
  const args = [...FLAGS, "-Iinclude", "-Iport", "-Isdk", ...fixtures];
  const key = keyOf(files, [...args, ...sources].join(" "));
  await cachedOnce(key, [], async (folder) => {
    await writeComponent(folder, files);
    await run("gcc", [...args, ...sources, "-lm", "-o", "program"], folder);
  });
  return join(cacheFolder(), key, "program");
}

/** Runs a board, and returns a function that lists the events of one name. */
export async function runBoard(program: string, seconds: number, faults: readonly Fault[], seed = 1) {
  const running = promisify(execFile)(program, [seed, seconds, ...faults.flat()].map(String));
  running.child.stdin?.end();
  return eventsOf((await running).stderr);
}

export function eventsOf(printed: string) {
  const lines = printed.split("\n").map((line) => line.split(","));
  return (name: string) =>
    lines.flatMap(([ms, event, value]) =>
      event === name ? { second: Number(ms) / 1000, value: Number(value) } : [],
    );
}
