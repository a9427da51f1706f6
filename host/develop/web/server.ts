/** Serves the page of `tardi dev --web`, to this machine only. */

import { fastify } from "fastify";
import { Type } from "typebox";
import { TardigradeError } from "../../../protocols/error.ts";
import { checkHost, forwardedError, isForwarded } from "../../api/access.ts";
import { errorBody, toClientError } from "../../api/error-status.ts";
import { addPage, readPage } from "../../api/page.ts";
import { COMPILERS } from "../../api/validation.ts";
import { listenError } from "../../io/network.ts";
import { AnyValue, fields, oneOf, Word } from "../../model/operations/schema-parts.ts";
import type { LocalGroup } from "../local-group.ts";
import type { Rebuild } from "../rebuild.ts";
import { changeSetting, type RunningApp, runningViewOf } from "./app-controls.ts";
import { groupViewOf } from "./group-view.ts";
import type { Action, DevState } from "./types.ts";
import { Workbench } from "./workbench.ts";

/** Older lines of the log are only in the terminal. */
const LINES_MAX = 200;
const board = Type.Optional(Type.Integer());
const ACTION = Type.Union([
  fields({ board, kind: oneOf(["power", "link", "wire"]), isOn: Type.Boolean() }),
  fields({ board, kind: oneOf(["set"]), part: Word, control: Word, value: Type.Number() }),
  fields({ board, kind: oneOf(["click"]), part: Word, control: Word }),
  fields({ board, kind: oneOf(["drive"]), input: Word, value: Type.Number() }),
  fields({ board, kind: oneOf(["pulse"]), input: Word }),
  fields({ board, kind: oneOf(["desire"]), key: Word, value: AnyValue }),
  fields({ board, kind: oneOf(["command"]), line: Type.String({ maxLength: 1000 }) }),
]);

export interface DevPage extends AsyncDisposable {
  readonly url: string;
  /** Takes a warning of the build that `show()` gets next. */
  warn(text: string): void;
  /** Call it before the new boards are powered on. */
  show(build: Rebuild): void;
  /** Takes the apps in the order of their boards. */
  attach(running: readonly RunningApp[]): void;
  log(line: string): void;
}

/** Port 0 takes a free one. */
export async function openDevPage(path: string, port = 0): Promise<DevPage> {
  let benches: readonly Workbench[] = [];
  let group: LocalGroup | undefined;
  let running: readonly RunningApp[] = [];
  let error = "";
  let warnings: readonly string[] = [];
  const nextWarnings: string[] = [];
  let log: readonly string[] = [];
  const app = fastify({
    forceCloseConnections: true,
    schemaController: { compilersFactory: COMPILERS as never },
  });
  // Another website can send text/plain without asking, and can point its own name at this machine.
  app.removeContentTypeParser("text/plain");
  app.addHook("onRequest", async ({ raw }) => {
    if (isForwarded(raw)) throw forwardedError("Open the page there, or through `ssh -L`.");
    checkHost(raw.headers.host);
  });
  app.setErrorHandler((thrown, _request, reply) => reply.code(400).send(errorBody(toClientError(thrown))));
  const files = new Map(readPage());
  const document = files.get("dev.html");
  addPage(app, document === undefined ? new Map() : files.set("index.html", document));
  const state = (): DevState => {
    const common = { path, error, warnings, log };
    if (group === undefined)
      return {
        ...common,
        board: benches[0]?.view(),
        app: running[0] && runningViewOf(running[0]),
      };
    return { ...common, board: undefined, app: undefined, group: groupViewOf(group, benches, running) };
  };
  const indexOf = (number = 1): number => {
    if (number === 1 || benches[number - 1] !== undefined) return number - 1;
    throw new TardigradeError("ARGUMENT", `There is no board ${number}.`);
  };
  app.get("/state", state);
  app.post<{ Body: Action }>("/state", { schema: { body: ACTION } }, async ({ body }): Promise<DevState> => {
    const at = indexOf(body.board);
    const chosen = running[at];
    if (body.kind === "command") {
      const outcome = await chosen?.command(body.line);
      if (!outcome?.isDone)
        throw new TardigradeError(
          "ARGUMENT",
          outcome?.text ?? "The command has no result, because its board no longer runs.",
        );
      return { ...state(), result: outcome.text };
    }
    if (body.kind === "wire") group?.setOnLine(at + 1, body.isOn);
    else if (body.kind !== "desire") benches[at]?.act(body);
    else if (chosen !== undefined) changeSetting(chosen.monitor.session, body.key, body.value);
    return state();
  });
  app.get<{ Querystring: { board?: string } }>("/pins.vcd", ({ query }, reply) => {
    const vcd = benches[indexOf(Number(query.board ?? 1))]?.recorder.vcd();
    return reply.type("application/octet-stream").send(vcd);
  });
  const address = { host: "127.0.0.1", port };
  const url = await app.listen(address).catch((cause: Error) => Promise.reject(listenError(address, cause)));
  return {
    url,
    warn: (text) => void nextWarnings.push(text),
    show: (build) => {
      const latest = nextWarnings.splice(0);
      // After an error the previous boards run on, so their warnings still hold.
      if ("error" in build) error = build.error.message;
      else {
        warnings = latest;
        benches = build.boards.map((one) => new Workbench(one));
        group = build.group;
        error = "";
        log = [];
      }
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
