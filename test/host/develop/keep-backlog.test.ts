// @module-tag slow
/** A flash does not move the backlog of an emulated Pico while that has readings. */
import { join } from "node:path";
import { expect, test } from "vitest";
import { flashOf } from "../../../boards/toolchain/image/uf2.ts";
import { flashApp } from "../../../host/develop/flash/flash-app.ts";
import { Desk } from "../../support/boards/desk.ts";
import { nativeBuild, PICOS } from "../../support/boards/pico-target.ts";
import { appWriter } from "../../support/boards/written-app.ts";
import { scratchFolder } from "../../support/command-line.ts";
import { KEY } from "../../support/updates/releases.ts";

const scratch = scratchFolder();
const app = appWriter()([
  `import { keepOffline, metric, sendBatch } from "tardigrade/firmware";
  export function setup(): void {
    keepOffline(1000);
    metric("count", "1").record(1);
    sendBatch();
  }`,
]);

test("a flash that adds the slots for updates is refused, and one that keeps the layout is not", async () => {
  const flash = flashOf(PICOS.pico, await nativeBuild(app, "pico"));
  const desk = new Desk(join(scratch, "desk"), { board: "pico", flash });
  await desk.during(new Promise<void>((resolve) => desk.computer.clock.alarm(5000, resolve)));
  const flashWith = (options: object) =>
    desk.during(flashApp(app, { board: "pico", ...options }, desk.computer));
  await expect(flashWith({ trust: KEY.publicKey })).rejects.toThrow(
    /has readings .* adds the slots for updates/,
  );
  expect(desk.pico.state).toBe("running");
  await expect(flashWith({})).resolves.toMatchObject({ name: "trial-pico.uf2" });
}, 120_000);
