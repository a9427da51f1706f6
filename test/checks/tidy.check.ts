/** Repository rules that Biome cannot say. */

import { readFileSync } from "node:fs";
import { dirname, join, normalize } from "node:path";
import { describe, expect, test } from "vitest";
import { FLEET_METRICS } from "../../host/fleet/http/metrics.ts";
import { METRICS, shortName } from "../../host/observe/metric-table.ts";
import { DASHBOARD, DEV_PAGE, FLEET_DASHBOARD, PROGRAMS } from "../../scripts/entry-points.ts";
import { repositoryFiles } from "../support/repository-files.ts";

const ROOT = join(import.meta.dirname, "../..");
/** Lines with only a comment do not count, so that nobody shortens an explanation to pass. */
const LINES_MAX = 500;
const COMMENT = /^\s*(\/\/|\/\*|\* |\*\/?$)/;
/** Files that npm, a bundle, a worker or the compiler begins with. */
const ENTRY_POINTS = new Set([
  DASHBOARD,
  DEV_PAGE,
  FLEET_DASHBOARD,
  ...Object.values(PROGRAMS),
  "host/core/embedded-bytes.ts",
  "scripts/freeze-back-end.ts",
  "scripts/testing/apt.ts",
  "scripts/manual/config.mjs",
]);
/** The one table: data, a row after the other. */
const TABLES = new Set(["protocols/table.ts", "test/support/gateway/plain-payloads.ts"]);
/** Where the real clock, dice, timers and processes may be touched. */
const SEAMS =
  /^host\/(io|cli|client|config|develop|exports|server|terminal|simulation\/(tools\/live-boards|workloads\/(demo|seeds)))\/|^host\/ui\/clock\.ts$|virtual\/mqtt-link\.ts$/;
const MAY_HAVE_CYCLES = /^(firmware\/typescript|test\/fixtures)\//;
const NODE_FREE =
  /^(host\/(store|cluster|concurrency|insight|transactions|library(?!\/proxy)|access|model|gateway|observe|simulation\/(machine|workloads\/(cluster|linearizability)))|protocols)\//;

const code = repositoryFiles().filter(
  (path) => /\.(ts|mjs|tsx|c|h)$/.test(path) && !/\.generated\.ts$|\.d\.ts$/.test(path),
);
const text = new Map(code.map((path) => [path, readFileSync(join(ROOT, path), "utf8")]));
const hosts = code.filter((path) => /^(host|protocols|boards)\//.test(path));

/** Lines of code, comments taken out. */
function lines(path: string): readonly string[] {
  const source = (text.get(path) ?? "").replaceAll(/\/\*[\s\S]*?\*\//g, (comment) =>
    comment.replaceAll(/[^\n]/g, ""),
  );
  return source.split("\n").map((line) => line.replace(/(^|\s)\/\/.*$/, ""));
}
function offenders(paths: readonly string[], pattern: RegExp): string[] {
  return paths.flatMap((path) =>
    lines(path).flatMap((line, index) => (pattern.test(line) ? [`${path}:${index + 1} ${line.trim()}`] : [])),
  );
}

describe("seams", () => {
  test("only host/io and the layers that assemble programs use the real clock and random numbers", () => {
    const clocks =
      /\bDate\.now\(|\bperformance\.now\(|\bMath\.random\(|(?<![.\w])(setTimeout|setInterval)\(|new Date\(\)/;
    expect(
      offenders(
        hosts.filter((path) => !SEAMS.test(path)),
        clocks,
      ),
    ).toEqual([]);
  });
  test("the folders that run in simulations import nothing of Node.js", () => {
    expect(
      offenders(
        hosts.filter((path) => NODE_FREE.test(path)),
        /from "node:|import\("node:|\bprocess\.[a-z]|\bBuffer\b/,
      ),
    ).toEqual([]);
  });
  test("the example installations are simulated through the public entry points only", () => {
    const own = code.filter((path) => path.startsWith("test/support/installations/"));
    expect(own).not.toEqual([]);
    expect(offenders(own, /"[./]+\/(host\/(?!exports)|boards|protocols)/)).toEqual([]);
  });
  test("nothing calls rmSync or cpSync, which some versions of Node.js break on Windows outside ASCII", () => {
    expect(offenders(hosts, /\b(rmSync|cpSync)\(/)).toEqual([]);
  });
  test("an error is dropped only by its code (protocols/dropped-errors.ts)", () => {
    expect(offenders(hosts, /(\.catch\(|\.then\(\w+, )\(\) => (undefined|\{\})\)/)).toEqual([]);
  });
  test("native libraries stay behind their one file", () => {
    const homes = { lmdb: "host/store/lmdb-state.ts", serialport: "host/io/devices/serial.ts" };
    for (const [library, home] of Object.entries(homes)) {
      const native = new RegExp(`from "${library}"|import\\("${library}"\\)`);
      const elsewhere = hosts.filter((path) => path !== home);
      expect(offenders(elsewhere, native)).toEqual([]);
      // The rule would guard nothing if the file moved.
      expect(offenders([home], native)).not.toEqual([]);
    }
  });
});

describe("files", () => {
  test("one subject a file: none is longer than its limit", () => {
    const long = [...text]
      .filter(([, source]) => source.split("\n").filter((line) => !COMMENT.test(line)).length > LINES_MAX)
      .filter(([path]) => !TABLES.has(path))
      .map(([path]) => path);
    expect(long).toEqual([]);
  });
  test("names are kebab-case", () => {
    const odd = code.filter((path) => !path.split("/").every((part) => /^[a-z0-9.-]+$/.test(part)));
    expect(odd).toEqual([]);
  });
  test("every folder of code begins its files with a module comment", () => {
    const bare = hosts.filter((path) => !/^(#!.*\n)?\s*\/\*\*/.test(text.get(path) ?? ""));
    expect(bare).toEqual([]);
  });
});

// Biome has such a rule, but it reads the types of all dependencies at each start.
test("no file imports itself by way of others, and in the host's source not even for types", () => {
  const host = new Set(hosts);
  const imports = (path: string): readonly string[] =>
    [...(text.get(path) ?? "").matchAll(/^(?:import|export)\b( type\b)?[^;"]*? from "(\.[^"]+)"/gm)]
      .filter(([, onlyTypes]) => onlyTypes === undefined || host.has(path))
      .map(([, , to = ""]) => normalize(join(dirname(path), to)))
      // AssemblyScript's imports have no ending.
      .map((to) => (text.has(to) ? to : `${to}.ts`));
  const seen = new Set<string>();
  const circles: string[] = [];
  const visit = (path: string, way: readonly string[]): void => {
    if (MAY_HAVE_CYCLES.test(path)) return;
    if (way.includes(path)) circles.push([...way.slice(way.indexOf(path)), path].join(" > "));
    if (seen.has(path)) return;
    seen.add(path);
    for (const next of imports(path)) visit(next, [...way, path]);
  };
  for (const path of code) visit(path, []);
  expect(circles).toEqual([]);
});

describe("nothing is left over", () => {
  test("files are imported by something other than tests", () => {
    const imported = new Set(
      code
        .filter((path) => !/^(test|bench|docs)\//.test(path))
        .flatMap((path) =>
          [...(text.get(path) ?? "").matchAll(/(?:from|import)\s*\(?\s*"(\.[^"]+)"/g)].map(([, to = ""]) =>
            normalize(join(dirname(path), to)),
          ),
        ),
    );
    const commands = readFileSync(join(ROOT, "package.json"), "utf8");
    const unused = code
      .filter((path) => /^(host|boards|protocols|scripts)\//.test(path) && !path.startsWith("host/exports/"))
      .filter((path) => !imported.has(path) && !ENTRY_POINTS.has(path) && !commands.includes(path));
    expect(unused).toEqual([]);
  });
  test("metrics of the table are written, each as the kind that it is", () => {
    const kinds = new Map(
      [...METRICS, ...FLEET_METRICS].flatMap((row) =>
        [row.name, shortName(row)].map((name) => [name, row.kind]),
      ),
    );
    const kindOf = { count: "counter", gauge: "gauge", duration: "duration" } as const;
    const written = new Set<string>();
    for (const path of code.filter((one) => one.startsWith("host/"))) {
      const source = text.get(path) ?? "";
      // Some rooms add their labels first, and some write the rows of a table.
      for (const [, name = ""] of source.matchAll(
        /(?:(?:#count|replaceGauge|replaceCounter|ByGroup)\(|\bmetric:)\s*"([^"]*)"/g,
      ))
        written.add(name);
      for (const match of source.matchAll(/\bmeter\??\.(count|gauge|duration)\(\s*"([^"]*)"/g)) {
        const [, method, name] = match as unknown as [string, keyof typeof kindOf, string];
        written.add(name);
        expect(`${path}: ${name} ${kinds.get(name)}`).toBe(`${path}: ${name} ${kindOf[method]}`);
      }
    }
    expect(written.size).toBeGreaterThan(20);
    // These are written by the metrics' own file.
    const own = /latency_last_minute|series_refused|process_|device_values/;
    const never = METRICS.filter(
      (row) => !own.test(row.name) && ![row.name, shortName(row)].some((name) => written.has(name)),
    );
    expect(never.map(({ name }) => name)).toEqual([]);
  });
});

describe("language", () => {
  const own = code.filter((path) => path !== "test/checks/tidy.check.ts");
  test("no barrels, enums, any, skipped tests or silenced checks", () => {
    expect(offenders(hosts, /^export \* from/)).toEqual([]);
    expect(offenders(hosts, /^(export )?(const )?enum |\bas any\b|: any\b/)).toEqual([]);
    expect(
      offenders(own, /\b(test|it|describe)\.(skip|only|todo)\(|@ts-(ignore|nocheck)|\bTODO\b|\bFIXME\b/),
    ).toEqual([]);
  });
  test("AssemblyScript of the core and the system never throws", () => {
    expect(
      offenders(
        own.filter((path) => /^(assembly|firmware\/(mqtt|system|sdk))\//.test(path)),
        /\bthrow\b/,
      ),
    ).toEqual([]);
  });
  test("host imports of the firmware stand in one file a module", () => {
    const declared = own.filter(
      (path) =>
        lines(path).some((line) => /^export declare function/.test(line)) && path.startsWith("firmware/"),
    );
    expect(declared).toEqual([
      "firmware/mqtt/hal.ts",
      "firmware/sdk/tardi.ts",
      "firmware/system/hal.ts",
      "firmware/system/invariants.ts",
    ]);
  });
});

test("the lockfile names no registry host", () => {
  expect(readFileSync(join(ROOT, "package-lock.json"), "utf8")).not.toMatch(/"resolved":/);
});
