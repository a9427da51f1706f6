/** What a proxy keeps in the data folder. */

import { readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { ProxyProblem } from "../../../../host/model/alerts/settings.ts";
import { problemReader, publishProblems } from "../../../../host/server/proxy/problems-file.ts";
import { openVerdicts } from "../../../../host/server/proxy/verdicts-file.ts";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";
import { folderWith } from "../../../support/folder-with.ts";
import { quietLogger as logger } from "../../../support/quiet.ts";
import { standIn } from "../../../support/stand-in.ts";

const OLD = `proxy-${"0".repeat(36)}.json`;
const PROBLEM = standIn<ProxyProblem>({ id: "slow" });

test("a proxy's problems count once its file is seen to change, and end with the proxy", () => {
  const data = folderWith({ [OLD]: "", "proxy-key.json": "" });
  const clock = new SimulatedClock();
  const read = problemReader(data, clock);
  const stop = publishProblems(data, () => [PROBLEM], { clock, logger });
  const after = (ms: number) => {
    clock.advanceSync(ms);
    return read();
  };
  expect([0, 29_999, 1].map(after)).toEqual([undefined, undefined, [PROBLEM]]);
  stop();
  expect([after(2000), readdirSync(data)]).toEqual([[], ["proxy-key.json"]]);
});

test.each([
  ["", ["down"]],
  ['{"problems":[{"id":"slow"}]}', ["down", "slow"]],
])("a file with %j that stays the same for 90 s means %j", (text, ids) => {
  const clock = new SimulatedClock({ startMs: 5 });
  const read = problemReader(folderWith({ [OLD]: text }), clock);
  expect(
    [0, 89_999, 1].map((ms) => {
      clock.advanceSync(ms);
      return read()?.map(({ id }) => id);
    }),
  ).toEqual([undefined, undefined, ids]);
});

test("a proxy writes its file again within a second, and spares that of a later proxy", () => {
  const [data, clock] = [folderWith(), new SimulatedClock()];
  publishProblems(data, () => [], { clock, logger });
  rmSync(join(data, readdirSync(data).join()));
  writeFileSync(join(data, OLD), "");
  clock.advanceSync(1000);
  expect(readdirSync(data)).toHaveLength(2);
});

test("a canary's verdict outlasts a restart, until its canary is gone", async () => {
  const data = folderWith();
  const verdicts = openVerdicts(data, logger);
  const saved = async () => {
    await verdicts.written();
    return ["a", "b"].map(openVerdicts(data, logger).get);
  };
  for (const key of ["a", "b"]) verdicts.set(key, "errors");
  expect(await saved()).toEqual(["errors", "errors"]);
  verdicts.keep(["b"]);
  expect(await saved()).toEqual([undefined, "errors"]);
  expect(() => openVerdicts(folderWith({ "canaries.json": "{" }), logger)).toThrow("is damaged");
});
