/**
 * The flash and RAM that an exported component adds to a program. Each figure includes the parts of the C
 * library and of the compiler's arithmetic that the component needs. Sizes are exact, so one round is enough.
 */

import { join } from "node:path";
import { buildAppComponent } from "../../boards/toolchain/component/app-component.ts";
import { buildCoreComponent } from "../../boards/toolchain/component/core-component.ts";
import type { ComponentFiles } from "../../boards/toolchain/component/files.ts";
import type { AppComponentOptions } from "../../boards/toolchain/component/parts.ts";
import { ROOT } from "../support/child.ts";
import type { SuiteOptions } from "../support/measure.ts";
import type { BenchRow } from "../support/rows.ts";
import { PROCESSORS, type Processor, sizeRow, sizesOf } from "./linked-sizes.ts";
import { productRows } from "./product-sizes.ts";

const BREAKER = ["init", "acquire", "return", "state"].map((verb) => `tardi_breaker_${verb}`);
const RAFT = ["init", "poll", "receive", "propose", "leader"].map((verb) => `tardi_raft_${verb}`);

export async function componentSuite({ say }: SuiteOptions): Promise<BenchRow[]> {
  const core = await buildCoreComponent("cmake");
  const rows = [...(await productRows(say)), ...(await breakerRows(core))];
  const raft = await sizesOf(core, "Cortex-M3", RAFT);
  rows.push(sizeRow("flash of Raft for C, Cortex-M3", raft.flash));
  const { files } = await buildAppComponent(
    join(ROOT, "test/fixtures/apps/sdk-examples/greenhouse/app.ts"),
    "cmake",
  );
  for (const processor of ["Cortex-M3", "RV32IMC"] as const) {
    say(`greenhouse, ${processor}`);
    const { flash, ram } = await sizesOf(files, processor, ["tardi_start"]);
    rows.push(sizeRow(`flash of the greenhouse on a serial link, ${processor}`, flash));
    rows.push(sizeRow(`RAM of the greenhouse on a serial link, without its stack, ${processor}`, ram));
  }
  say("MQTT");
  return [...rows, ...(await mqttRows("blink")), ...(await mqttRows("greenhouse")), ...(await featureRows())];
}

/** What version 0.3.0 needed for bench/apps/no-feature with MQTT, without and with --trust. */
const RELEASED = {
  "Cortex-M3": { plain: { flash: 32_465, ram: 25_396 }, trusting: { flash: 57_433, ram: 51_956 } },
  RV32IMC: { plain: { flash: 40_796, ram: 25_612 }, trusting: { flash: 80_340, ram: 52_160 } },
} as const;
const FEATURES_MAX = { flash: 16 * 1024, ram: 4 * 1024 } as const;
const MEMORIES = { flash: "flash", ram: "RAM" } as const;

/**
 * With --trust, a component has every feature for the sake of later apps, and also the code for enrolment.
 */
async function featureRows(): Promise<BenchRow[]> {
  const none = await mqttComponent("bench/apps/no-feature");
  const all = await mqttComponent("bench/apps/every-feature");
  const trusting = await mqttComponent("bench/apps/no-feature", { key: "01".repeat(32), enrol: true });
  const enrolling = await mqttComponent("bench/apps/no-feature", { enrol: true });
  const rows: BenchRow[] = [];
  for (const processor of ["Cortex-M3", "RV32IMC"] as const) {
    const sizes = (files: ComponentFiles) => sizesOf(files, processor, ["tardi_start"]);
    const [ofNone, ofAll, ofTrusting, ofEnrolling] = [
      await sizes(none),
      await sizes(all),
      await sizes(trusting),
      await sizes(enrolling),
    ];
    const released = RELEASED[processor];
    for (const kind of ["flash", "ram"] as const) {
      const row = (what: string, bytes: number, limit?: number) =>
        sizeRow(`${MEMORIES[kind]} ${what}, ${processor}`, bytes, limit);
      rows.push(
        row("of an app without features", ofNone[kind], released.plain[kind]),
        row(
          "that all features and enrolment add with --trust",
          ofTrusting[kind] - released.trusting[kind],
          FEATURES_MAX[kind],
        ),
        row(
          "that all features and the app's calls add without --trust",
          ofAll[kind] - ofNone[kind],
          FEATURES_MAX[kind],
        ),
        row("that enrolment adds without --trust", ofEnrolling[kind] - ofNone[kind]),
      );
    }
  }
  return rows;
}

/** TCP/IP and TLS are left out. */
async function mqttComponent(folder: string, options: AppComponentOptions = {}): Promise<ComponentFiles> {
  const { files } = await buildAppComponent(join(ROOT, folder, "app.ts"), "cmake", {
    ...options,
    usesMqtt: true,
  });
  return new Map([...files].filter(([path]) => !path.startsWith("streams/")));
}

/** The goals are for the component itself, so they apply to the smallest app. */
async function mqttRows(app: "blink" | "greenhouse"): Promise<BenchRow[]> {
  const own = await mqttComponent(`test/fixtures/apps/sdk-examples/${app}`);
  const goal = (kilobytes: number) => (app === "blink" ? kilobytes * 1024 : undefined);
  const rows: BenchRow[] = [];
  for (const processor of ["Cortex-M3", "RV32IMC"] as const) {
    const { flash, ram } = await sizesOf(own, processor, ["tardi_start"]);
    rows.push(sizeRow(`flash of the ${app} app with MQTT, ${processor}`, flash, goal(32)));
    rows.push(sizeRow(`RAM of the ${app} app with MQTT, without its stack, ${processor}`, ram, goal(24)));
  }
  return rows;
}

export async function breakerRows(core: ComponentFiles): Promise<BenchRow[]> {
  const breaker = new Map([...core].filter(([path]) => !path.endsWith(".c") || path.endsWith("breaker.c")));
  const rows: BenchRow[] = [];
  for (const processor of Object.keys(PROCESSORS) as Processor[]) {
    const { flash } = await sizesOf(breaker, processor, BREAKER);
    rows.push(sizeRow(`flash of a breaker for C, ${processor}`, flash, 2048));
  }
  return rows;
}
