// @module-tag slow
/** No driver passes a failure on as a reading. One app has all drivers, and each case connects one part. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { BUSES, RESTART, ROWS, type Row, WITHOUT_READINGS } from "../../support/boards/driver-table.ts";
import { ROOT } from "../../support/processes.ts";
import { apiAppWriter } from "../../support/typescript/app-api.ts";
import { quickFirmware } from "../../support/typescript/drafts.ts";

const FOLDERS = ["firmware/drivers", "firmware/typescript/app/parts"];
const HELPERS = ["Registers", "WarmUp"];
const rows = Object.entries(ROWS);

const app = await quickFirmware(
  apiAppWriter()(
    `${BUSES}
${rows.map(([name, { args }]) => `const a${name} = new ${name}(${args});`).join("\n")}
let motion: Motion | undefined;
aMpu6050.onSample((sample) => { motion = sample; });
async function read(name: string): Promise<unknown> {
  ${rows.map(([name, { call = "measure()" }]) => `if (name === "${name}") return a${name}.${call};`).join("\n")}
}
export function setup() {
  command("read", { name: { type: "string" } }, async ({ name }) => {
    const value = await read(name);
    console.log(JSON.stringify(typeof value === "number" ? { value } : (value ?? {}), (_, one) =>
      typeof one === "number" ? Math.round(10 * one) / 10 : one));
  });
}`,
    { layout: "large" },
  ),
);

async function connected(name: string, row: Row) {
  const part = row.part();
  const { board, clock, gateway } = await app.start({ parts: { part } });
  /** Some parts give the values of the request before, so this reads twice. */
  const read = async (): Promise<Record<string, unknown>> => {
    let before = 0;
    for (const _ of [1, 2]) {
      await clock.advance(1100);
      before = gateway.logs().length;
      await gateway.command("read", { name }, { timeoutMs: 30_000 });
      await clock.advance(100);
    }
    return JSON.parse(gateway.logs().slice(before).join(""));
  };
  // The driver of the GPS receiver reports its absence in every case.
  const errors = (): string[] =>
    gateway.records.flatMap((one) =>
      one.type === "error" && (name === "Gps" || !one.text?.includes("gps")) ? one.name : [],
    );
  expect(await read()).not.toEqual({});
  expect(errors()).toEqual([]);
  return { part, board, read, errors };
}

test("the table has every driver", () => {
  const sources = FOLDERS.flatMap((folder) =>
    readdirSync(join(ROOT, folder)).map((file) => readFileSync(join(ROOT, folder, file), "utf8")),
  );
  const classes = sources.flatMap((text) =>
    [...text.matchAll(/^export class (\w+)/gm)].map(([, name]) => name),
  );
  expect(new Set([...Object.keys(ROWS), ...WITHOUT_READINGS, ...HELPERS])).toEqual(new Set(classes));
});

describe.each(rows)("the driver %s", (name, row) => {
  test.each(row.cases.map((one) => [one.slice(0, -1) as object[], one.at(-1) as string | object] as const))(
    "after %j gives %j",
    async (changes, outcome) => {
      const { part, read, errors } = await connected(name, row);
      let reading = {};
      for (const change of changes) {
        Object.assign(part, change);
        if (change === RESTART) part.reset?.();
        reading = await read();
      }
      const { error, ...values } = (typeof outcome === "string" ? { error: outcome } : outcome) as Record<
        string,
        unknown
      >;
      expect(new Set(errors())).toEqual(new Set(error === undefined ? [] : [error]));
      if (Object.keys(values).length === 0) expect(reading).toEqual({});
      for (const [key, value] of Object.entries(values))
        expect(Reflect.get(reading, key) ?? null).toEqual(
          typeof value === "number" ? expect.closeTo(value, 0) : value,
        );
    },
  );

  test("gives no reading once its part is unplugged", async () => {
    const { board, read, errors } = await connected(name, row);
    board.unplug("part");
    await read();
    await read();
    expect(await read()).toEqual({});
    expect(errors()).not.toEqual([]);
  });
});
