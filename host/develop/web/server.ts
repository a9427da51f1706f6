/** Serves the page of `tardi dev --web`, to this machine only. */

import { fastify } from "fastify";
import { Type } from "typebox";
import { checkHost } from "../../api/access.ts";
import { errorBody, toClientError } from "../../api/error-status.ts";
import { addPage, readPage } from "../../api/page.ts";
import { COMPILERS } from "../../api/validation.ts";
import { listenError } from "../../io/network.ts";
import { AnyValue, fields, oneOf, Word } from "../../model/operations/schema-parts.ts";
import type { BoardMonitor } from "../board-monitor.ts";
import type { Rebuild } from "../rebuild.ts";
import { appViewOf, changeSetting } from "./app-controls.ts";
import type { Action, DevState } from "./types.ts";
import { Workbench } from "./workbench.ts";

/** Older lines of the log are only in the terminal. */
const LINES_MAX = 200;
const ACTION = Type.Union([
  fields({ kind: oneOf(["power", "link"]), isOn: Type.Boolean() }),
  fields({ kind: oneOf(["set"]), part: Word, control: Word, value: Type.Number() }),
  fields({ kind: oneOf(["click"]), part: Word, control: Word }),
  fields({ kind: oneOf(["desire"]), key: Word, value: AnyValue }),
  fields({ kind: oneOf(["command"]), line: Type.String({ maxLength: 1000 }) }),
]);

export interface RunningApp {
  readonly monitor: BoardMonitor;
  /** Runs a command such as `water seconds=5`, and logs its result. */
  command(line: string): Promise<void>;
}

export interface DevPage extends AsyncDisposable {
  readonly url: string;
  /** Call it before the new board is powered on. */
  show(build: Rebuild): void;
  attach(running: RunningApp): void;
  log(line: string): void;
}

/** Port 0 takes a free one. */
export async function openDevPage(path: string, port = 0): Promise<DevPage> {
  let bench: Workbench | undefined;
  let running: RunningApp | undefined;
  let error = "";
  let log: readonly string[] = [];
  const app = fastify({
    forceCloseConnections: true,
    schemaController: { compilersFactory: COMPILERS as never },
  });
  // Another website can send text/plain without asking, and can point its own name at this machine.
  app.removeContentTypeParser("text/plain");
  app.addHook("onRequest", async ({ headers }) => checkHost(headers.host));
  app.setErrorHandler((thrown, _request, reply) => reply.code(400).send(errorBody(toClientError(thrown))));
  const files = new Map(readPage());
  const document = files.get("dev.html");
  addPage(app, document === undefined ? new Map() : files.set("index.html", document));
  const state = (): DevState => ({
    path,
    board: bench?.view(),
    app: running && appViewOf(running.monitor.session),
    error,
    log,
  });
  app.get("/state", state);
  app.post<{ Body: Action }>("/state", { schema: { body: ACTION } }, ({ body }) => {
    if (body.kind === "command") void running?.command(body.line);
    else if (body.kind !== "desire") bench?.act(body);
    else if (running !== undefined) changeSetting(running.monitor.session, body.key, body.value);
    return state();
  });
  app.get("/pins.vcd", (_request, reply) =>
    reply.type("application/octet-stream").send(bench?.recorder.vcd()),
  );
  const address = { host: "127.0.0.1", port };
  const url = await app.listen(address).catch((cause: Error) => Promise.reject(listenError(address, cause)));
  return {
    url,
    show: (build) => {
      if ("error" in build) error = build.error.message;
      else [bench, error, log] = [new Workbench(build.board), "", []];
    },
    attach: (next) => {
      running = next;
    },
    log: (line) => {
      log = [...log.slice(1 - LINES_MAX), line];
    },
    [Symbol.asyncDispose]: () => app.close(),
  };
}
