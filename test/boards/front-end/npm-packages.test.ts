/** Forty packages from npm, which were chosen before any was tried, work as in Node or are refused. */
import { cpSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeAll, describe, expect, test } from "vitest";
import { installedFixture } from "../../support/npm-fixture.ts";
import { drawVariants, IS_HUNT } from "../../support/tier.ts";
import { Comparison } from "../../support/typescript/compare.ts";
import { LARGE, packageCase, REFUSED, VERSIONS } from "../../support/typescript/package-cases.ts";

const WORKING = Object.keys(VERSIONS).filter((name) => !(name in REFUSED));

test("the manual lists the packages that work and those that are refused, with their versions", () => {
  const page = readFileSync(new URL("../../../docs/guides/firmware-language.md", import.meta.url), "utf8");
  const listed = (heading: string) =>
    page
      .split(/\n#+ /)
      .find((part) => part.startsWith(heading))
      ?.match(/`[^` ]+` \d+\.\d+\.\d+/g)
      ?.sort();
  const entries = (names: readonly string[]) => names.map((name) => `\`${name}\` ${VERSIONS[name]}`).sort();
  expect(Object.keys(VERSIONS)).toHaveLength(40);
  expect(page).toContain(`${WORKING.length} of 40`);
  expect(listed("Packages that work")).toEqual(entries(WORKING));
  expect(listed("Packages that are refused")).toEqual(entries(Object.keys(REFUSED)));
});

describe.runIf(IS_HUNT)("installed from npm", { timeout: 600_000 }, () => {
  let project = "";
  beforeAll(async () => {
    // Inside the repository, a package would also find the repository's own dependencies.
    project = mkdtempSync(join(tmpdir(), "tardigrade-packages-"));
    cpSync(await installedFixture("npm-packages"), project, { recursive: true });
    return () => rmSync(project, { recursive: true });
  }, 600_000);

  test.each(drawVariants(WORKING, 6))("%s shows on both boards what it shows in Node", async (name) => {
    using comparison = new Comparison(packageCase(name), { project, manifest: LARGE[name] ?? {} });
    const expected = await comparison.inNode();
    expect(expected.run?.length).toBeGreaterThan(0);
    expect(await comparison.onBoard("virtual")).toEqual(expected);
    expect(await comparison.onBoard("pico")).toEqual(expected);
  });

  test.each(drawVariants(Object.entries(REFUSED), 2))(
    "%s is refused with its name and the reason",
    async (name, reason) => {
      using comparison = new Comparison(packageCase(name), { project });
      const refusal = await comparison.onBoard("pico").then(() => "It ran.", String);
      expect(refusal).toMatch(reason);
      expect(refusal).toContain(`In the package "${name}"`);
    },
  );
});
