// @module-tag slow
// @needs arm-gcc freertos qemu-arm
/** Whatever the app does, and however it is replaced, the control loop of a product under FreeRTOS goes on. */
import { once } from "node:events";
import { mkdtempDisposable } from "node:fs/promises";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { prepareUpdate } from "../../../boards/toolchain/release/prepare.ts";
import type { PreparedUpdate } from "../../../protocols/manifest.ts";
import { ERRORS } from "../../../protocols/table.ts";
import { type Product, product, productRelease } from "../../support/component/guest.ts";
import { serialGateway } from "../../support/gateway/serial-gateway.ts";
import { until } from "../../support/until.ts";
import { partsOf, resigned, withParts } from "../../support/updates/releases.ts";
import { UpdateSender } from "../../support/updates/sender.ts";

const SLOW = { timeout: 1_200_000 };
const PATIENCE = { limitMs: 120_000 };
const UNDISTURBED = { resets: 0, missedPeriods: 0, deadPeriods: 0 };

const disturbancesOf = ({ get }: Product) => ({
  resets: get("resets"),
  missedPeriods: get("missedPeriods"),
  deadPeriods: get("deadPeriods"),
});

test("the app loops, crashes and is updated, and the gateway names each line", SLOW, async () => {
  await using stack = new AsyncDisposableStack();
  const board = stack.use(await product());
  const folder = stack.use(await mkdtempDisposable(join(tmpdir(), "tardigrade-product-")));
  const line = createServer((socket) => {
    socket.setNoDelay().on("data", board.write).on("error", socket.destroy);
    board.onBytes = (bytes) => socket.write(bytes);
  }).listen(0, "127.0.0.1");
  stack.defer(() => void line.close());
  await once(line, "listening");
  const port = `tcp://127.0.0.1:${(line.address() as AddressInfo).port}`;
  const running = await serialGateway(folder.path, port, "room");
  stack.defer(() => running.close());
  const { gateway } = running;
  await board.powerOn();
  await until("the board is online", () => gateway.device("room")?.state === "online", PATIENCE);

  const crashes = () => gateway.restarts({ device: "room" }).filter(({ callback }) => callback !== undefined);
  const crash = async (name: string) => {
    const before = crashes().length;
    await Promise.allSettled([gateway.command("room", { name })]);
    await until(
      `the crash of ${name} has a line`,
      () => crashes().length > before && crashes()[0]?.place !== undefined,
      PATIENCE,
    );
    return crashes()[0];
  };
  const loop = { reason: "trap", message: "a callback that has used up its time", place: "app.ts:9" };
  expect(await crash("loop")).toMatchObject({ ...loop, callback: "the command loop" });
  expect(await crash("throw")).toMatchObject({ reason: "exception", place: "app.ts:44" });
  expect(board.takeStates()).toEqual(["running", "stopped", "running", "stopped", "running"]);

  const release = await productRelease();
  await gateway.addRelease(release);
  expect(await gateway.updateDevice("room", await prepareUpdate(release, "cortex-m3"))).toEqual({
    outcome: "confirmed",
  });
  await until("it shows its new version", () => gateway.device("room")?.version === "1.1.0", PATIENCE);
  expect(board.takeStates()).toEqual(["updating", "running"]);
  expect(await crash("loop")).toMatchObject({ ...loop, frames: [{ name: "spin()", line: 9 }] });

  expect(board.get("periods")).toBeGreaterThan(7000);
  expect(gateway.device("room")?.metrics).toContainEqual(
    expect.objectContaining({ name: "temperature", value: 4.5 }),
  );
  expect(disturbancesOf(board)).toEqual(UNDISTURBED);
});

/** Returns a list in which each item follows each once. It is a de Bruijn sequence, made of Lyndon words. */
function allPairsOf<Item>(items: readonly Item[]): Item[] {
  const words = items.flatMap((first, at) => [
    first,
    ...items.slice(at + 1).flatMap((second) => [first, second]),
  ]);
  return [...words, ...items.slice(0, 1)];
}

test(
  "every order of two events leaves the right app running, and only a power cut stops the loop",
  SLOW,
  async () => {
    await using board = await product();
    board.set("budgetUs", 50_000);
    const host = new UpdateSender(board);
    await board.powerOn();
    await host.rig.open();
    const release = await prepareUpdate(await productRelease(), "cortex-m3");
    let [sequence, version] = [0, "1.0.0"];
    const next = (update: PreparedUpdate = release): PreparedUpdate =>
      resigned(update, { sequence: ++sequence });
    const afterBoot = async (cause: () => Promise<unknown>): Promise<void> => {
      const before = host.rig.hello?.boot ?? 0;
      await cause();
      await host.until("the next boot", () => (host.rig.hello?.boot ?? 0) > before);
    };
    const afterTrap = async (name: string): Promise<void> => {
      const traps = () =>
        host.rig.accepted.filter((one) => one.kind === "error" && one.code === ERRORS.APP_TRAP.number);
      const before = traps().length;
      await host.rig.command(name);
      await host.until("the trap", () => traps().length > before);
    };
    const update = async (): Promise<void> => {
      version = "1.1.0";
      expect(await host.update(next())).toMatch(/^1\.1\.0/);
    };
    const failing = async (offered: PreparedUpdate, code: string): Promise<void> => {
      expect(await host.update(offered)).toBe(`${version} ${code}`);
    };
    const EVENTS = {
      loop: [() => afterTrap("loop"), "stopped running"],
      "bad update": [
        () => {
          board.set("setupMistake", 1);
          return failing(next(), "APP_TRAP");
        },
        "updating stopped updating running",
      ],
      "unreadable flash": [
        // The system reads its journal for each hello. It tries three times, and each time also asks all four sectors.
        () =>
          afterBoot(async () => {
            board.set("failingReads", 15);
            host.rig.send({ kind: "helloRequest", code: 0 });
          }),
        "stopped running",
      ],
      update: [update, "updating running"],
      throw: [() => afterTrap("throw"), "stopped running"],
      "restart-app": [() => host.rig.command("restart-app"), "stopped running"],
      "power cut": [() => afterBoot(() => board.powerCut().then(board.powerOn)), "running"],
    } as const;
    const names = Object.keys(EVENTS) as (keyof typeof EVENTS)[];
    expect(board.takeStates()).toEqual(["running"]);
    const story: string[] = [];
    for (const name of allPairsOf(names)) {
      const [happen, states] = EVENTS[name];
      story.push(name);
      await happen();
      // The answer shows that a session is open, and that the app runs.
      expect((await host.rig.command("unknown")).code, story.join(", ")).toBe(ERRORS.COMMAND_UNKNOWN.number);
      expect([board.takeStates().join(" "), host.rig.hello?.version], story.join(", ")).toEqual([
        states,
        version,
      ]);
    }
    // An image of 0.7.0 lacks the mark behind its header, and nothing here could end a loop in it.
    const app = Buffer.from(partsOf(release).app);
    app.fill(0, app.indexOf("TIME"), app.indexOf("TIME") + 4);
    await failing(next(withParts(release, { app })), "UPDATE_ABI");
    // A release that calls a function which the program lacks does not wait for the end of its trial.
    board.set("setupMistake", 2);
    await failing(next(), "PROGRAM_MISMATCH");
    expect(disturbancesOf(board)).toEqual(UNDISTURBED);
  },
);
