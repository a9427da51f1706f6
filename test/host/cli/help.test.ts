// @module-tag slow
import { expect, test } from "vitest";
import { EXAMPLES } from "../../../host/cli/help/examples.ts";
import { buildProgram } from "../../../host/cli/main.ts";
import { descendantsOf, parse } from "../../support/parse-command.ts";

test("the help lists commands in groups, one line each, and ends with examples", async () => {
  const help = await parse(["--help"]);
  expect(help).toMatch(/\nGet started:\n {2}start +run a demo[^\n]*\n {2}init /);
  expect(help).not.toContain("\nCommands:");
  expect(help).not.toMatch(/\n {3,}\S/);
  expect(help).toMatch(/\nExamples:\n {2}tardi start/);
});

test("the help compares the commands that run something, and each of them exists", async () => {
  const [, note = ""] = /\nWhich command runs what:\n(.*?)\n\n/s.exec(await parse(["--help"])) ?? [];
  const paths = note.split("\n").map((line) => line.trim().replace(/ {2}.*/, ""));
  expect(paths).toEqual(["start", "dev", "run", "boards run", "simulate", "world run"]);
  for (const path of paths)
    expect(await parse([...path.split(" "), "--help"])).toContain(`Usage: tardi ${path} `);
});

test("the help of cluster status explains the words in its table", async () => {
  expect(await parse(["cluster", "status", "--help"])).toMatch(/in sync +has everything/);
});

test.each(Object.values(EXAMPLES).flat())("the example `%s` is a valid command line", async (line) => {
  const words = line.replace(/\s+# .*/, "").split(" ");
  expect(words[0]).toBe("tardi");
  await parse(words.slice(1).map((word) => word.replaceAll("'", "")));
});

test("every command, argument and option has a description", () => {
  const missing = descendantsOf(buildProgram()).flatMap((command) => [
    ...(command.description() === "" ? [command.name()] : []),
    ...command.registeredArguments
      .filter((it) => it.description === "")
      .map((it) => `${command.name()} ${it.name()}`),
    ...command.options.filter((it) => !it.hidden && it.description === "").map(({ flags }) => flags),
  ]);
  expect(missing).toEqual([]);
});

test.each(["", "flash", "boards", "boards run", "gateway init"])(
  "`tardi help %s` is the same as --help",
  async (path) => {
    const words = path.split(" ").filter(Boolean);
    expect(await parse(["help", ...words])).toBe(await parse([...words, "--help"]));
  },
);

test("the help for an unknown command fails, and lists the known ones", async () => {
  await expect(parse(["help", "boards", "rnu"])).rejects.toThrow(/Usage: tardi boards .*\n {2}run /s);
});
