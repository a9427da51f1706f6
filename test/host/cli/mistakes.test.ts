// @module-tag slow
/** What people get wrong on the command line and in files: each message alone says what to write instead. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, expect, test } from "vitest";
import { buildProgram } from "../../../host/cli/main.ts";
import { roomProblem } from "../../../host/server/backup/restore.ts";
import { MAIN } from "../../support/processes.ts";

let home = "";
/** Nobody listens there any more. */
let port = 0;
beforeAll(async () => {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  port = (server.address() as AddressInfo).port;
  server.close();
  await once(server, "close");
  home = mkdtempSync(join(tmpdir(), "tardigrade-mistakes-"));
  const write = (name: string, text: string) => writeFileSync(join(home, name), text);
  write("tab.yaml", "mqtt:\n\tport: 1883\n");
  write("typo.yaml", "mqtt:\n  prot: 1883\n");
  write("open.yaml", "http:\n  host: 0.0.0.0\n  tls: false\n");
  write("secret.yaml", "forward: { url: 'mqtt://127.0.0.1:9', username: a, passwordEnv: NOBODY_SET_THIS }\n");
  write("letter.txt", "hello");
  mkdirSync(join(home, "full/log"), { recursive: true });
  mkdirSync(join(home, "app"));
  write("app/app.ts", "export function setup(): void {}");
  write("app/app.json", '{ "name": "a", "version": "1", "capabilities": [] }');
});
afterAll(() => rmSync(home, { recursive: true, force: true }));

/** What stands on the screen; HOME in the arguments is the folder of the files above, PORT a closed port. */
async function said(line: string): Promise<string> {
  let text = "";
  const write = (more: string): void => {
    text += more;
  };
  const program = buildProgram((made) =>
    made.exitOverride().configureOutput({ writeErr: write, writeOut: write }),
  );
  const words = line.split(" ").map((word) => word.replace("HOME", home).replace("PORT", `${port}`));
  await program.parseAsync(words, { from: "user" }).catch((error: Error) => write(error.message));
  return text;
}

test.each([
  ["comand pump water", /Did you mean command/],
  ["stop", /has the commands start, init, .*build, .*gateway/],
  ["gateway start", /tardi gateway has the commands init, run/],
  ["gateway run --port 1884", /Options: --config, --data/],
  ["shadow pump", /has the commands get, set/],
  ["user remove anna", /Did you mean revoke/],
  [
    "user add anna",
    /Usage: tardi user add <name> --role <role>\n {2}.*viewer can read, an operator can also send commands/,
  ],
  ["user add anna --role root --data HOME/d", /use viewer, operator, admin/],
  ["user revoke nobody --data HOME/d", /see `tardi user list`/],
  ["command pump", /Usage: tardi command <device> <name> \[args\.\.\.\]/],
  ["command pump water 5", /"5" is not name=value, for example seconds=5/],
  ["command pump water seconds = 5", /Leave out the spaces around =/],
  ["command Pump water", /use 1 to 31 characters from a-z, 0-9 and -/],
  ["command pump water --timeout soon", /such as 30, 30s, 10m/],
  ["devices --url 127.0.0.1:PORT", /mqtt:\/\/127\.0\.0\.1:\d+: nothing listens there.*`tardi gateway run`/],
  ["shadow set pump fanOnC:27", /fanOnC=27\.5/],
  ["build", /Name the app, as in `tardi build app\.ts`/],
  ["build missing.ts --json", /no file missing\.ts. Name an app\.ts/],
  ["build HOME/app --json", /is a folder. Name the app in it: .*app\.ts/],
  ["build HOME/app/app.ts --json", /"version" must be like 1\.0\.0/],
  ["build HOME/app/app.ts --board esp8266 --json", /The boards are: virtual, pico, pico2, posix/],
  ["flash HOME/app/app.ts --board virtual", /`tardi boards run --image FOLDER`/],
  ["boards run --image HOME/app", /no firmware image. Build one with: tardi build app\.ts --out/],
  ["boards run --image HOME/app --count 0", /no board to run/],
  ["boards run --image HOME/app --ids a,a", /names a twice/],
  ["boards run --image HOME/app --ids Pump", /not a valid device id/],
  ["doctor --config HOME/missing.yaml", /missing\.yaml/],
  ["doctor --config HOME/tab.yaml", /tab\.yaml:2:1: a tab indents/],
  ["doctor --config HOME/typo.yaml", /unknown key "prot".*Did you mean "port"/],
  ["doctor --config HOME/open.yaml", /`tardi user add`/],
  ["doctor --config HOME/secret.yaml", /environment variable NOBODY_SET_THIS is not set/],
  ["backup HOME/x.tar.gz --data HOME/missing", /give the right one with --data or --config/],
  ["restore HOME/letter.txt --data HOME/new --json", /not a tar archive.*unpack it and name the folder/],
  ["restore HOME/letter.txt --data HOME/full", /it holds log.*empty folder only. Move its contents away/],
  ["start --column temp", /such as temp_max:-40:85/],
  ["start --csv HOME/missing.csv", /--csv needs a CSV file/],
  ["start --port 99999", /must be 1 to 65535/],
  ["audit search --on yesterday --data HOME/d", /write it like 2026-03-03/],
  ["plugin run lora.wasm --topic a", /--payload TEXT or --hex DIGITS/],
])("tardi %s", async (line, words) => {
  expect(await said(line)).toMatch(words);
});

test("a backup that does not fit its disk", () => {
  const data = "/srv/data";
  expect(roomProblem({ bytes: 300e6, freeBytes: 100e6, data })).toMatch(
    /needs 287 MB .*\/srv\/data has only 96 MB free.*--data/,
  );
  expect(roomProblem({ bytes: 300e6, freeBytes: 400e6, data })).toBe("");
});

test("a command whose reader has left ends without a stack trace", async () => {
  const child = spawn(process.execPath, [MAIN, "config", "get"], { cwd: home });
  child.stdout.destroy();
  const [errors, [code]] = await Promise.all([text(child.stderr), once(child, "close")]);
  expect([code, errors]).toEqual([141, ""]);
});

test.each([
  ["finishes its work", "await new Promise((done) => setTimeout(done, 20));", 141],
  [
    "that runs until it is stopped ends in order",
    "await new Promise((done) => process.once('SIGTERM', done));",
    0,
  ],
])("without readers, a command %s", async (_, work, exitCode) => {
  const script = `
    import { writeSync } from "node:fs";
    import { outliveReaders } from ${JSON.stringify(new URL("../../../host/cli/lost-reader.ts", import.meta.url))};
    outliveReaders();
    process.stdout.write("one\\n");
    process.stderr.write("two\\n");
    ${work}
    writeSync(3, "finished");`;
  const child = spawn(process.execPath, ["--input-type=module", "--eval", script], {
    stdio: Array(4).fill("pipe"),
  });
  child.stdout?.destroy();
  child.stderr?.destroy();
  const [said, [code]] = await Promise.all([text(child.stdio[3] as Readable), once(child, "close")]);
  expect([said, code]).toEqual(["finished", exitCode]);
});
