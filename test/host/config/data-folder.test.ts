/** Which data folder a configuration means, from the folder `work` while the file is in `site`. */
import { cpSync, mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative, resolve } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { dataOf, openConfig, placeOf } from "../../../host/config/config-file.ts";
import { noteOrigin } from "../../../host/server/backup/config-origin.ts";

const CONFIG = "../site/tardigrade.yaml";

/** A name with a dot is a file, and any other is a folder. Returns the folder that all ways of asking give. */
function enterWork(names: readonly string[], text = "site: farm"): (config?: string) => string {
  const [home, root] = [process.cwd(), realpathSync(mkdtempSync(join(tmpdir(), "tardigrade-data-")))];
  onTestFinished(() => {
    process.chdir(home);
    rmSync(root, { recursive: true });
  });
  for (const name of ["site/tardigrade.yaml", "work", "third", ...names]) {
    mkdirSync(join(root, name, name.includes(".") ? ".." : ""), { recursive: true });
    if (name.includes(".")) writeFileSync(join(root, name), name.endsWith(".yaml") ? text : "");
  }
  process.chdir(join(root, "work"));
  return (config = CONFIG) => {
    const file = openConfig({ config });
    const found = [file.data, dataOf({ config }), placeOf({ config }).data];
    return [...new Set(found.map((one) => relative(root, resolve(one))))].join();
  };
}

test.each([
  ["no data yet", []],
  ["data beside the file", ["site/data/log"]],
  ["a folder of the user's own with the same name", ["work/data/a.csv"]],
  ["another site here", ["site/data/access.json", "work/data/log", "work/tardigrade.yaml"]],
  ["what a command left here", ["site/data/log", "work/data/access.json"]],
])("with %s, the folder is beside the file", (_, names) => {
  expect(enterWork(names)()).toBe("site/data");
});

test.each([
  ["data only here", ["work/data/log"]],
  ["data here, and a command's folder beside the file", ["work/data/log", "site/data/access.json"]],
  ["data in both places", ["work/data/log", "site/data/log"]],
  ["an empty volume here", ["work/data/lost+found"]],
])("with %s, the refusal has a line that ends the doubt", (_, names) => {
  const find = enterWork(names);
  const line = `data: ${JSON.stringify(resolve("data"))}`;
  expect(find).toThrow(
    expect.objectContaining({ code: "CONFIG_INVALID", message: expect.stringContaining(line) }),
  );
  writeFileSync(CONFIG, line);
  expect(find()).toBe("work/data");
});

test("a folder here on which another file's gateway has run raises no doubt", () => {
  const find = enterWork(["work/data/log", "third/tardigrade.yaml"]);
  noteOrigin("data", "../third/tardigrade.yaml");
  expect(find()).toBe("site/data");
});

test("nor does a folder here, once this file's gateway has run beside the file", () => {
  const find = enterWork(["work/data/log", "site/data/log"]);
  noteOrigin("../site/data", CONFIG);
  expect(find()).toBe("site/data");
});

test("the pointer that 0.7.0 has left raises the doubt in every folder, but not in a copy of the site's folder", () => {
  const find = enterWork(["work/data/log"]);
  noteOrigin("data", CONFIG);
  writeFileSync(`${CONFIG}.data-path`, `${process.cwd()}\n`);
  process.chdir("../site");
  expect(() => find("tardigrade.yaml")).toThrow(/data: ".*work.+data"/);
  cpSync(".", "../third", { recursive: true });
  expect(find("../third/tardigrade.yaml")).toBe("third/data");
});

test("a file that the configuration names is taken from here, or else from beside it", () => {
  enterWork(["site/a.pem", "site/b.key", "work/b.key"], "http: { tls: { cert: a.pem, key: b.key } }");
  const { config } = openConfig({ config: CONFIG }).load({});
  expect(config.http.tls).toMatchObject({ cert: resolve("../site/a.pem"), key: "b.key" });
  expect(config.data).toBe(resolve("../site/data"));
});
