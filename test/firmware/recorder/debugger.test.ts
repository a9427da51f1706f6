// @module-tag slow
// @module-tag own-process
/** V8's debugger in a replay. It slows all code of its process down, so this file has one of its own. */
import { Session } from "node:inspector";
import { decode as decodeMappings } from "@jridgewell/sourcemap-codec";
import { expect, test } from "vitest";
import { replayRecording } from "../../../host/develop/replay/outcome.ts";
import { builtApp } from "../../support/boards/board-rig.ts";
import { LOGGER_APP, placeOf, RecorderWorld } from "../../support/updates/recorder-world.ts";

const app = await builtApp(LOGGER_APP);
const world = await RecorderWorld.onVirtual(app);
const { file } = await world.crashOf(() => Object.assign(world, { level: 0.91 }));

test("a debugger stops at a line of the replay, and knows the function's name", async () => {
  const session = new Session();
  session.connect();
  const stops: string[] = [];
  session.on("Debugger.paused", ({ params }) => {
    stops.push(...params.callFrames.map(({ functionName }) => functionName));
    session.post("Debugger.disable");
  });
  session.on("Debugger.scriptParsed", ({ params: { scriptId, sourceMapURL = "" } }) => {
    if (!sourceMapURL.startsWith("data:")) return;
    const map = JSON.parse(Buffer.from(sourceMapURL.split(",")[1] ?? "", "base64").toString());
    const file = map.sources.findIndex((one: string) => one.endsWith("recorded-logger/app.ts"));
    const line = Number(placeOf("overruns", LOGGER_APP).split(":")[1]) - 1;
    const [columnNumber] =
      decodeMappings(map.mappings)[0]?.find((one) => one[1] === file && one[2] === line) ?? [];
    if (columnNumber !== undefined)
      session.post("Debugger.setBreakpoint", { location: { scriptId, lineNumber: 0, columnNumber } });
  });
  const { doubt } = await replayRecording(file, app, { beforeRun: () => session.post("Debugger.enable") });
  session.disconnect();
  expect(doubt).toBeUndefined();
  expect(stops).toContain("$tick");
});
