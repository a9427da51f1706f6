// @module-tag slow
// @module-tag own-process
/** Values that are copied from a manual get the right result, or a message with the remedy. */
import { expect, test, vi } from "vitest";
import { loadConfig } from "../../../host/config/load.ts";
import { openPostgres } from "../../../host/fleet/storage/database.ts";

const load = (keys: string, numbering = "from-0") =>
  loadConfig(
    `modbus:\n  maps:\n    - { name: m, numbering: ${numbering}, table: coil, registers: [{ ${keys} }] }`,
    "t.yaml",
  );

test.each([
  ["01E2", "from-0", 482, "taken as hexadecimal"],
  ["1E02", "from-0", 100, "write 0x1E02"],
  ["0048", "from-0", 48, "line 3: the address 0048 is read as the decimal number 48"],
  ["00048", "modicon", 48, undefined],
  ["0x1E2", "from-0", 482, undefined],
])("the address %s in the numbering %s is %i", (text, numbering, address, warning) => {
  using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  expect(load(`name: a, address: ${text}`, numbering).modbus).toMatchObject({
    maps: [{ registers: [{ address }] }],
  });
  expect(warn.mock.calls.map(([line]) => line)).toEqual(warning ? [expect.stringContaining(warning)] : []);
});

test.each([
  ["name: Voltage L1", "such as voltage-l1"],
  ["name: a, unit: %", 'needs quotes, as in "%"'],
  ["name: a, scale: 0,01", "write it with a point"],
])("%s is refused with the remedy", (keys, remedy) =>
  expect(() => load(`address: 1, ${keys}`)).toThrow(remedy),
);

test("a database password with # is refused with the remedy", async () => {
  await expect(openPostgres("postgres://fleet:ab#cd@localhost/fleet")).rejects.toThrow("# as %23");
});
