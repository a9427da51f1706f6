/** Text from outside cannot steer a terminal, and a wrong configuration file never shows its passwords. */
import { stripVTControlCharacters } from "node:util";
import { describe, expect, test, vi } from "vitest";
import { loadConfig } from "../../../host/config/load.ts";
import { systemClock } from "../../../host/io/clock.ts";
import { loginProblem } from "../../../host/io/mqtt/connect-errors.ts";
import { createLogger } from "../../../host/observe/logger.ts";
import { note, print, printError, printJson, progress, red, table } from "../../../host/terminal/output.ts";
import { TardigradeError } from "../../../protocols/error.ts";

const NAME = "a\u001b[2J\u001b]52;c;eA==\u0007\u009b2J\u0008\u007f\u202e\rb";

function writtenBy(write: () => void): string {
  const [out, error] = [process.stdout.write, process.stderr.write];
  let text = "";
  process.stdout.write = process.stderr.write = (chunk) => {
    text += String(chunk);
    return true;
  };
  try {
    write();
  } finally {
    [process.stdout.write, process.stderr.write] = [out, error];
  }
  return text;
}

/** Returns what is written while only standard error is a terminal, as in `tardi alerts | less`. */
function writtenIntoPipe(write: () => void): string {
  const [out, error] = [process.stdout.isTTY, process.stderr.isTTY];
  [process.stdout.isTTY, process.stderr.isTTY] = [false, true];
  vi.stubEnv("NO_COLOR", "");
  try {
    return writtenBy(write);
  } finally {
    [process.stdout.isTTY, process.stderr.isTTY] = [out, error];
    vi.unstubAllEnvs();
  }
}

test("a pipe gets no colours, although the terminal beside it does", () => {
  expect(writtenIntoPipe(() => print(table(["state"], [[red("offline")]])))).toBe("state\noffline\n");
  expect(writtenIntoPipe(() => note(red("offline")))).toBe("\u001b[31moffline\u001b[0m\n");
});

test("a finished step has a colon before its result on a terminal too", () => {
  const text = writtenIntoPipe(() => progress("Joining").done("node 2"));
  expect(stripVTControlCharacters(text)).toContain("✓ Joining: node 2\n");
});

describe("control characters in a name", () => {
  const sink = { write: (line: string) => process.stderr.write(line) };
  test.each<[string, () => void]>([
    ["a line", () => print(NAME)],
    ["a note", () => note(NAME)],
    ["a table", () => print(table(["name"], [[NAME]]))],
    ["progress", () => progress(NAME).done(NAME)],
    ["JSON", () => printJson({ NAME })],
    [
      "an error",
      () => printError(new TardigradeError("NOT_FOUND", NAME, { context: { device: NAME } }), false),
    ],
    ["the log", () => createLogger({ clock: systemClock(), sink }).warn(NAME, { NAME })],
  ])("are escaped in %s", (_where, write) => {
    const text = writtenBy(write);
    expect(text).toContain("a\\u001b[2J");
    expect(text.replaceAll("\n", "")).toMatch(/^[ -~]*$/);
  });

  test("keep their meaning in JSON, and cannot add a row to a table", () => {
    expect(JSON.parse(writtenBy(() => printJson({ NAME })))).toEqual({ NAME });
    expect(table(["name"], [["a\r\nb"]]).split("\n")).toHaveLength(2);
  });
});

describe("a password is not in the message about", () => {
  const inMqtt = (line: string) => `mqtt:\n  username: u\n  ${line}\n`;
  test.each([
    ...["271828", "*x271828", "!x271828", "!!x271828", "|x271828", ">x271828", "@x271828", "%x271828"]
      .concat(["x: 271828", '"\\x271828\\U271828xx"', "'a' 271828", "[271828", "{271828}"])
      .map((value) => inMqtt(`password: ${value}`)),
    inMqtt("password:x271828"),
    inMqtt("passwordEnv: x271828"),
    inMqtt("passwordEnv: x-271828"),
    "mqtt:\n  password:x271828\n",
    "mqtt:\n  mode: embedded\n    password:x271828\n",
    "mqtt: { username: u, password: a,x271828 }",
    "mqtt: { username: u, password:x271828 }",
    "mqtt: { username: u, pasword:x271828 }",
    "http: { token: 27182800000000000000 }",
    "http: { publicUrl: 'https://u:x271828@example.com/' }",
    "forward: mqtt://u:x271828@example.com",
    "forward: { url: 'http://u:x271828@example.com' }",
    "forward: { url: 'u:x271828@example.com' }",
    "forward: { url: 'mqtt://u:a/b@ x271828@example.com' }",
    `forward: { url: 'http://u:x271828${"x".repeat(80)}@example.com' }`,
  ])("%j", (text) => {
    expect(() => loadConfig(text, "t.yaml")).toThrow(/^t\.yaml:\d+:\d+: (?![\s\S]*271828)/);
  });

  test("a broker that does not answer", () => {
    expect(loginProblem({ code: "ECONNREFUSED" }, { url: "mqtt://u:x271828@example.com:1883" }).detail).toBe(
      "mqtt://[redacted]@example.com:1883: nothing listens there",
    );
  });
});
