// @module-tag slow
/** `tardi dev --inspect`, driven through the inspector protocol as Chrome and VS Code drive it. */
import { once } from "node:events";
import { SourceMap } from "node:module";
import { createServer } from "node:net";
import { pathToFileURL } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { appWriter } from "../../support/boards/written-app.ts";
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

test.each(["typescript", "assemblyscript"])(
  "in %s, a debugger stops at a line of app.ts, reads a local variable and steps",
  async (language) => {
    const path = write(APP, { language });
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
    expect(payload.sourcesContent[payload.sources.indexOf(source)]).toBe(APP.join("\n"));
    const map = new SourceMap(payload);
    const lineAt = (offset: number): number | undefined => {
      const entry = map.findEntry(0, offset);
      return "originalSource" in entry && entry.originalSource === source
        ? entry.originalLine + 1
        : undefined;
    };
    const breakAt = (line: number) => {
      const columnNumber = Array.from({ length: 50_000 }, (_, at) => at).find((at) => lineAt(at) === line);
      return send("Debugger.setBreakpoint", { location: { scriptId, lineNumber: 0, columnNumber } });
    };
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

test("a port that is taken is refused with the option that chooses another", async () => {
  await using server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as { port: number };
  const dev = watchedCommand(["dev", write(APP), "--inspect-port", `${port}`]);
  await dev.says(`cannot listen on port ${port}`);
});
