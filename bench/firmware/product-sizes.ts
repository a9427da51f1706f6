/** What a C product pays on a Cortex-M3: for its own readings alone, and with the example apps and their updates. */
import { join } from "node:path";
import { buildAppComponent } from "../../boards/toolchain/component/app-component.ts";
import { ROOT } from "../support/child.ts";
import type { BenchRow } from "../support/rows.ts";
import { sizeRow, sizesOf } from "./linked-sizes.ts";

const READINGS = ["tardi_start", "tardi_add_metric", "tardi_record"];
export const ALL_OF_C: readonly string[] = [
  ...READINGS,
  "tardi_add_setting",
  "tardi_add_command",
  "tardi_set",
];
const LEAST = [
  "-DTARDI_OUTBOX_BYTES=4096",
  "-DTARDI_QUEUE_BYTES=256",
  "-DTARDI_BACKLOG=0",
  "-DTARDI_POSTS_MAX=4",
];
const KEY = "01".repeat(32);
const C_GOALS = { flash: 16_000, ram: 6000 };
const APP_GOALS = { ram: 28_000 };

interface Product {
  readonly title: string;
  readonly app?: string;
  readonly key?: string;
  readonly roots?: readonly string[];
  readonly flags?: readonly string[];
  readonly goals?: { readonly flash?: number; readonly ram: number };
}

const PRODUCTS: readonly Product[] = [
  { title: "C's readings", goals: C_GOALS },
  { title: "C's readings, with the least settings", flags: LEAST, goals: C_GOALS },
  { title: "C's readings, settings and commands, with firmware updates", key: KEY, roots: ALL_OF_C },
  { title: "the example blink with updates", app: "blink", key: KEY, goals: APP_GOALS },
  {
    title: "the example blink with updates, with the least settings",
    app: "blink",
    key: KEY,
    flags: [...LEAST, "-DTARDI_APP_RAM_BYTES=4096"],
    goals: APP_GOALS,
  },
  { title: "the example greenhouse with updates", app: "greenhouse", key: KEY },
];

export async function productRows(say: (text: string) => void): Promise<BenchRow[]> {
  const rows: BenchRow[] = [];
  for (const { title, app, key, roots = READINGS, flags, goals } of PRODUCTS) {
    say(title);
    const { files } = await buildAppComponent(app && join(ROOT, "firmware/apps", app, "app.ts"), "cmake", {
      key,
    });
    const { flash, ram } = await sizesOf(files, "Cortex-M3", roots, flags);
    rows.push(
      sizeRow(`flash of ${title}, Cortex-M3`, flash, goals?.flash),
      sizeRow(`RAM of ${title}, Cortex-M3`, ram, goals?.ram),
    );
  }
  return rows;
}
