/** Which data folder a configuration means, from the folder `work` while the file is in `site`. */
import { cpSync, mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative, resolve } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { dataOf, openConfig, placeOf, remarkOnData } from "../../../host/config/config-file.ts";
import { noteOrigin, pointToData } from "../../../host/server/backup/config-origin.ts";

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
  ["data beside the file", ["site/data/log"], "site/data", undefined],
  [
    "a folder of the user's own with the same name",
    ["site/data/log", "work/data/a.csv"],
    "site/data",
    undefined,
  ],
  [
    "another site here",
    ["site/data/access.json", "work/data/log", "work/tardigrade.yaml"],
    "site/data",
    undefined,
  ],
  [
    "what a command left here",
    ["site/data/log", "work/data/access.json"],
    "site/data",
    /work.data is not used/,
  ],
  ["no data yet", [], "site/data", /no data folder yet, so a new one would be .*site.data/],
  ["an earlier version's data here", ["work/data/log"], "work/data", /write "data: .*work.data" into/],
  [
    "that, and a command's folder beside the file",
    ["work/data/log", "site/data/access.json"],
    "work/data",
    /not beside/,
  ],
  ["data in both places", ["work/data/log", "site/data/log"], "work/data", /site.data has data too/],
  ["an empty volume here", ["work/data/lost+found"], "work/data", /not beside/],
])("%s", (_, names, expected, remark) => {
  expect(enterWork(names)()).toBe(expected);
  expect(remarkOnData(CONFIG)).toEqual(remark && expect.stringMatching(remark));
});

test("the folder on which this file's gateway was started wins over one that has only been used", () => {
  const find = enterWork(["work/data/log", "site/data/log"]);
  noteOrigin("../site/data", CONFIG);
  expect(find()).toBe("site/data");
});

test("once a gateway has started on data elsewhere, every folder finds it, but a copy of the site's folder does not", () => {
  const find = enterWork(["work/data/log"]);
  noteOrigin("data", CONFIG);
  pointToData("data", CONFIG);
  process.chdir("../third");
  expect(find()).toBe("work/data");
  process.chdir("../site");
  expect(find("tardigrade.yaml")).toBe("work/data");
  cpSync(".", "../third", { recursive: true });
  expect(find("../third/tardigrade.yaml")).toBe("third/data");
});

test("a file that the configuration names is taken from here, or else from beside it", () => {
  enterWork(["site/a.pem", "site/b.key", "work/b.key"], "http: { tls: { cert: a.pem, key: b.key } }");
  const { config } = openConfig({ config: CONFIG }).load({});
  expect(config.http.tls).toMatchObject({ cert: resolve("../site/a.pem"), key: "b.key" });
  expect(config.data).toBe(resolve("../site/data"));
});
