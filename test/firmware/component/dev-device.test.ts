// @module-tag hunt
// @module-tag release
/** `tardi dev --device` against a real gateway and a virtual board that takes updates. */
import { spawn } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { freePort } from "../../../host/io/free-ports.ts";
import { ended, MAIN, run } from "../../support/processes.ts";

const appSaying = (text: string): string =>
  `import { every } from "tardigrade/app";
export function setup() {
  every(500, () => console.log(${text}));
}
`;

test("each save reaches the board, also after a mistake in the source", { timeout: 300_000 }, async () => {
  await using stack = new AsyncDisposableStack();
  const cwd = stack.adopt(mkdtempSync(join(tmpdir(), "tardigrade-dev-device-")), (path) =>
    rmSync(path, { recursive: true }),
  );
  const [mqtt, http] = [await freePort(), await freePort()];
  const url = ["--url", `mqtt://127.0.0.1:${mqtt}`];
  const put = (name: string, text: string) => writeFileSync(join(cwd, name), text);
  const succeeds = async (...args: string[]) =>
    expect(await run(process.execPath, [MAIN, ...args], { cwd })).toMatchObject({ code: 0 });
  /** Returns a function that waits for a text in the command's output. */
  const start = (...args: string[]) => {
    const child = stack.adopt(spawn(process.execPath, [MAIN, ...args], { cwd }), (child) => {
      child.kill();
      return ended(child);
    });
    let output = "";
    for (const stream of [child.stdout, child.stderr]) stream.on("data", (data) => (output += data));
    return (text: RegExp) => expect.poll(() => output, { timeout: 60_000 }).toMatch(text);
  };
  put("tardigrade.yaml", `mqtt: { port: ${mqtt} }\nhttp: { port: ${http} }\n`);
  put("app.json", '{ "name": "pot", "version": "1.0.0", "language": "typescript", "capabilities": ["log"] }');
  put("app.ts", appSaying('"flashed"'));
  await succeeds("key", "new");
  await succeeds("build", "app.ts", "--board", "virtual", "--trust", "release.pub", "--out", "image");
  await start("gateway", "run")(/Gateway of site/);
  start("boards", "run", "--image", "image", ...url);
  await start("logs", ...url)(/flashed/);

  put("app.ts", appSaying('"first save"'));
  const prints = start("dev", "--device", "board-01", ...url);
  await prints(/Watching/);
  await prints(/first save/);
  put("app.ts", appSaying("missing"));
  await prints(/Cannot find name 'missing'/);
  put("app.ts", appSaying('"second save"'));
  await prints(/second save/);
  await prints(/Running on board-01.*Running on board-01/s);
});
