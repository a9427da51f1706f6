// @module-tag slow
/** Scenarios and wirings as people type and save them, and what `tardi test` makes of them. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test, vi } from "vitest";
import { testCommand } from "../../../../host/cli/simulate/test-command.ts";
import { PART_TYPES } from "../../../../host/simulation/tools/firmware/part-types.ts";
import { assemble, controlsOf } from "../../../../host/simulation/tools/firmware/wiring.ts";
import { wiringBeside } from "../../../../host/simulation/tools/firmware/wiring-file.ts";
import { readScenario } from "../../../../host/simulation/tools/scenarios/scenario.ts";
import { ROOT } from "../../../support/processes.ts";

const PUMP = join(ROOT, "firmware/apps/cellar-pump");
const app = join(PUMP, "app.ts");
const folder = mkdtempSync(join(tmpdir(), "tardigrade-scenario-"));
afterAll(() => rmSync(folder, { recursive: true }));

function saved(name: string, text: string, encoding: BufferEncoding = "utf8"): string {
  writeFileSync(join(folder, name), text, encoding);
  return join(folder, name);
}

const FLOW = "set-control:\n    part-id: flow\n    control: frequency\n    value:";

test.each([
  ["dealy: 1s", /:2: "dealy" is not a verb; write one of delay, /],
  ["delay: 500", /:2: "500" is not a time with a unit/],
  ["delay: 1,5s", /:2: .*write 1\.5s/],
  ["delay 1s", /:2: .*such as "- delay: 1s"/],
  ["delay: 1s\n  wait-serial: x", /:3: a step can have only one verb/],
  ["set-control:\n  part-id: flow", /:3: .*indent/],
  ["set-control:\n\tpart-id: flow", /:3: a tab/],
  [`${FLOW} 7,5`, /:5: .*write 7\.5\./],
  [`${FLOW} 1,500`, /:5: .*write 1\.500 or 1500/],
  [`${FLOW} 7 Hz`, /:5: .*leave out the unit/],
  [FLOW, /:5: value needs one value/],
  ["set-control: { part-id: flow, control: frequency, value: 7,5 }", /:2: use a decimal point/],
  ["set-control: { part-id: btn1, control: pressed, value: 1 }", /:2: .*one of pump, float, flow/],
  ["set-control: { part-id: float, control: down, value: 1 }", /:2: .*one of pressed/],
  ["expect-pin: { pin: 7 }", /:2: expect-pin lacks value/],
  ["expect-pin: { pin: 40, value: 1 }", /:2: "40" is not a pin/],
  ["wait-serial: #ff8000", /:2: .*quote a text/],
  ["wait-serial: Temp: 21", /:2: .*quote a text/],
  ["write-serial: hello", /:2: nothing is wired to a UART/],
  ["wait-serial: 3 °C", /wrong.yaml is not valid UTF-8/],
])("the step %j is refused with line and remedy", (step, message) => {
  expect(() => readScenario(saved("wrong.yaml", `steps:\n- ${step}\n`, "latin1"), { app })).toThrow(message);
});

test.each(["", "name: nothing", "steps: []"])("%j does not pass for having no steps", (text) => {
  expect(() => readScenario(saved("wrong.yaml", text), { app })).toThrow(/wrong\.yaml:1: .*delay: 1s/);
});

test.each([
  ["{ type: bmp280 }", /:2: "bmp280" is not a known type; write one of .*bme280, /],
  ["{ type: bme280, sda: 4 }", /:2: one lacks scl/],
  ["{ type: button, pin: 4, bounce: 3 }", /:2: one has no key "bounce"; it takes .*bounceMs/],
  ["{ type: ds18b20, pin: 4, temperature: 19,5 }", /:2: use a decimal point/],
])("the part %s is refused", (part, message) => {
  expect(() => wiringBeside(saved("wiring.yaml", `parts:\n  one: ${part}`))).toThrow(message);
});

test.each(Object.entries(PART_TYPES))("a %s has the properties that its controls turn", (type, { needs }) => {
  const keys = Object.entries(needs).map(
    ([key, of], at) => `${key}: ${of === "pin" ? `GP${at}` : "low" in of && of.low}`,
  );
  const wiring = wiringBeside(saved("wiring.yaml", `parts: { one: { type: ${type}, ${keys.join(", ")} } }`));
  const parts = Object.values(assemble(wiring).parts);
  expect(parts).toHaveLength(1);
  for (const control of wiring.flatMap((wired) => [...controlsOf(wired).values()]))
    expect(parts.map(control.get)).toEqual([expect.any(Number)]);
});

test("tardi test runs all that it finds, and tells passes, failures and errors apart in JUnit", async () => {
  const shipped = readFileSync(join(PUMP, "dry-run.test.yaml"), "utf8");
  saved("notepad.test.yaml", `\ufeff${shipped.replaceAll("\n", "\r\n")}`);
  saved("twice.test.yaml", `${shipped}  - wait-serial: pump-dry`);
  saved(
    "pin.test.yml",
    'name: "<a> & \\"b\\" \\e"\nsteps:\n- expect-pin: { part-id: pico, name: GP7, expected: low }',
  );
  saved("typo.test.yaml", "stpes:");
  mkdirSync(join(folder, "node_modules"));
  saved("node_modules/other.test.yaml", "");
  const junit = join(folder, "reports/junit.xml");
  const out = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  const ran = testCommand([PUMP, folder], { app, timeout: 15, junit });
  expect(await ran.finally(() => out.mockRestore())).toBe(1);
  const xml = readFileSync(junit, "utf8");
  expect(xml).toContain('tests="5" failures="2" errors="1"');
  expect(xml).toContain('name="&#60;a&#62; &#38; &#34;b&#34; \ufffd"');
  expect(xml).toContain("pin.test.yml:3: GP7 is 1, not 0.");
  expect(xml).toContain("twice.test.yaml:14: &#34;pump-dry&#34; did not appear within 15 s");
  await expect(testCommand([join(folder, "reports")], { timeout: 1 })).rejects.toThrow("no *.test.yaml");
});

test("a scenario sets and checks a record, and fails for a setting that the app lacks", async () => {
  const day = "{ name: day, value: { fromHour: 7, untilHour: 21, celsius: 20 } }";
  const run = async (...steps: string[]): Promise<string> => {
    const file = saved("record.yaml", `steps:\n${steps.map((step) => `- ${step}\n`).join("")}`);
    using write = vi.spyOn(process.stdout, "write").mockReturnValue(true);
    await testCommand([file], { app: join(ROOT, "firmware/apps/heating/app.ts"), timeout: 15 });
    return write.mock.calls.join("");
  };
  expect(await run(`set-value: ${day}`, "delay: 2s", `expect-value: ${day}`)).toContain("1 passed");
  expect(await run("delay: 2s", `expect-value: ${day}`)).toContain('day is {"celsius":21,');
  expect(await run("set-value: { name: dayCelsius, value: 20 }")).toMatch(
    /no setting or state "dayCelsius". It has .*day/,
  );
});

test("a project without a scenario passes, and says that none ran", async () => {
  const before = process.cwd();
  using write = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  process.chdir(mkdtempSync(join(folder, "empty-")));
  expect(await testCommand([], { timeout: 1 }).finally(() => process.chdir(before))).toBe(0);
  expect(write.mock.calls.join("")).toContain("No scenario ran");
});
