// @module-tag hunt
// @module-tag release
/** `tardi dev --inspect`, driven through the inspector protocol as Chrome and VS Code drive it. */
import { once } from "node:events";
import { SourceMap } from "node:module";
import { createServer } from "node:net";
import { pathToFileURL } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { appWriter } from "../../support/boards/written-app.ts";
import { byTier } from "../../support/tier.ts";
import { until } from "../../support/until.ts";
import { watchedCommand } from "../../support/watched-command.ts";

const write = appWriter();
const APP = [
  'import { Args, line, onCommand } from "tardigrade/firmware";',
  "function convert(args: Args): i32 {",
  '  const celsius = args.number("celsius", 0);',
  "  const fahrenheit = celsius * 1.8 + 32;",
  "  args.answer(fahrenheit);",
  "  return 0;",
  "}",
  "export function setup(): void {",
  '  onCommand("convert", convert);',
  '  line("ready").info();',
  "}",
];

// biome-ignore lint/suspicious/noExplicitAny: the protocol's messages have hundreds of shapes
type Json = any;

async function attach(url: string) {
  const socket = new WebSocket(url);
  onTestFinished(() => socket.close());
  await once(socket, "open");
  const received: Json[] = [];
  socket.addEventListener("message", ({ data }) => received.push(JSON.parse(data)));
  const take = async (fits: (message: Json) => boolean): Promise<Json> => {
    await until("a message of the inspector", () => received.some(fits));
    return received.splice(received.findIndex(fits), 1)[0];
  };
  let lastId = 0;
  return {
    send: async (method: string, params = {}): Promise<Json> => {
      const id = ++lastId;
      socket.send(JSON.stringify({ id, method, params }));
      const { result, error } = await take((message) => message.id === id);
      expect(error).toBeUndefined();
      return result;
    },
    event: async (method: string, fits = (_params: Json) => true): Promise<Json> =>
      (await take((message) => message.method === method && fits(message.params))).params,
  };
}

/** Starts the app under `tardi dev`, and attaches when it has logged "ready". */
async function debug(app: readonly string[], manifest: object) {
  const path = write(app, manifest);
  const dev = watchedCommand(["dev", path, "--inspect-port", "0"]);
  await dev.says("ready");
  const { send, event } = await attach(/ws:\/\/127\.0\.0\.1:\S+/.exec(dev.said())?.[0] as string);
  await send("Debugger.enable");
  const { scriptId, sourceMapURL } = await event(
    "Debugger.scriptParsed",
    (script) => script.scriptLanguage === "WebAssembly" && script.sourceMapURL,
  );
  const payload = await (await fetch(sourceMapURL)).json();
  const source = pathToFileURL(path).href;
  expect(payload.sourcesContent[payload.sources.indexOf(source)]).toBe(app.join("\n"));
  const map = new SourceMap(payload);
  const lineAt = (offset: number): number | undefined => {
    const entry = map.findEntry(0, offset);
    return "originalSource" in entry && entry.originalSource === source ? entry.originalLine + 1 : undefined;
  };
  const breakAt = (line: number) => {
    const columnNumber = Array.from({ length: 200_000 }, (_, at) => at).find((at) => lineAt(at) === line);
    return send("Debugger.setBreakpoint", { location: { scriptId, lineNumber: 0, columnNumber } });
  };
  return { dev, send, event, lineAt, breakAt };
}

test.each(byTier({ short: ["typescript"], hunt: ["typescript", "assemblyscript"] }))(
  "in %s, a debugger stops at a line of app.ts, reads a local variable and steps",
  async (language) => {
    const { dev, send, event, lineAt, breakAt } = await debug(APP, { language });
    const paused = async () => (await event("Debugger.paused")).callFrames[0];
    const properties = async (objectId: string): Promise<Json[]> =>
      (await send("Runtime.getProperties", { objectId, ownProperties: true })).result;
    const local = async (frame: Json, name: string): Promise<number> => {
      const scope = frame.scopeChain.find(({ type }: Json) => type === "local");
      const variable = (await properties(scope.object.objectId)).find((one) => one.name === `$${name}`);
      return (await properties(variable.value.objectId)).find((one) => one.name === "value").value.value;
    };

    await breakAt(4);
    dev.type("convert celsius=21.5");
    let frame = await paused();
    expect([frame.functionName, lineAt(frame.location.columnNumber)]).toEqual([
      expect.stringMatching(/convert$/),
      4,
    ]);
    expect([await local(frame, "celsius"), await local(frame, "fahrenheit")]).toEqual([21.5, 0]);
    while (lineAt(frame.location.columnNumber) === 4) {
      await send("Debugger.stepOver");
      frame = await paused();
    }
    expect([lineAt(frame.location.columnNumber), await local(frame, "fahrenheit")]).toEqual([5, 70.7]);
    await send("Debugger.resume");
    await dev.says("convert: 70.7");

    await breakAt(10);
    dev.type("restart-app");
    expect(lineAt((await paused()).location.columnNumber)).toBe(10);
    await send("Debugger.resume");
    await dev.says("restart-app: ");
    expect(await dev.interrupt()).toBe(0);
  },
);

/** `churn` makes the collector move the objects while `step` waits, and `early` is not used after that. */
const VALUES = [
  'import { onCommand, sleep } from "tardigrade/firmware";',
  'const settings = JSON.parse(\'{"target":20,"band":1.5,"on":true,"tags":["a",null]}\');',
  "class Pump {",
  '  state = "idle";',
  "  self: Pump = this;",
  '  seen = new Map([["x", 1], ["gone", 2]]);',
  "  async step(turns: number) {",
  "    const early = [turns * 2 ** 40, -0.25];",
  "    await sleep(1);",
  '    let garbage = "g".repeat(300);',
  '    garbage = "";',
  "    const frame = Uint8Array.of(1, 2, turns).subarray(1);",
  '    const label = "pump " + turns + "°";',
  '    let count = -Number(this.seen.delete("gone"));',
  "    const churn = (point: { x: number; y?: number }) => {",
  '      for (let i = 0; i < 100; i++) count += "x".repeat(200 + i).length > 0 ? 1 : 0;',
  "      console.log(point.x);",
  "    };",
  "    churn({ x: 4_000_000_000 });",
  "  }",
  "}",
  "export function setup() {",
  '  onCommand("step", () => void new Pump().step(3));',
  '  console.log("ready");',
  "}",
];

test("variables(locals) shows the values of each frame, also after an await and a collection", async () => {
  const { dev, send, event, lineAt, breakAt } = await debug(VALUES, {
    language: "typescript",
    heapBytes: 8000,
  });
  await breakAt(17);
  dev.type("step");
  const frames: Json[] = (await event("Debugger.paused")).callFrames;
  const watch = async (line: number, expression: string): Promise<unknown> => {
    const { callFrameId } = frames.find(({ location }) => lineAt(location.columnNumber) === line);
    const shown = `process.getBuiltinModule("util").inspect(${expression}, { breakLength: Infinity })`;
    const { result } = await send("Debugger.evaluateOnCallFrame", { callFrameId, expression: shown });
    return result.value ?? result.description;
  };
  const settings = "settings: { target: 20, band: 1.5, on: true, tags: [Array] }";
  expect(await watch(17, "[variables(locals)]")).toBe(
    `[ { point: { x: 4000000000 }, i: 100, count: 99, ${settings} } ]`,
  );
  const expected = {
    turns: "3",
    early: "[ 3298534883328, -0.25 ]",
    frame: "Uint8Array(2) [ 2, 3 ]",
    label: "'pump 3°'",
    count: "99",
    "settings.tags": "[ 'a', null ]",
    this: "<ref *1> Object [Pump] { state: 'idle', self: [Circular *1], seen: Map(1) { 'x' => 1 } }",
  };
  for (const [name, text] of Object.entries(expected))
    expect([name, await watch(19, `variables(locals).${name}`)]).toEqual([name, text]);
  await send("Debugger.resume");
  await dev.says("4000000000");
});

test("a port that is taken is refused with the option that chooses another", async () => {
  await using server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as { port: number };
  const dev = watchedCommand(["dev", write(APP), "--inspect-port", `${port}`]);
  await dev.says(`cannot listen on port ${port}`);
});
