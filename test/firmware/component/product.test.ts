// @module-tag hunt
// @module-tag long
// @module-tag release
// @needs arm-gcc qemu-arm
/**
 * The life of a C product without an app at a real gateway: a setting and faults. The hunt and a release go on with a new
 * firmware, a bad one, and then an app. mcuboot.test.ts has the short cases of those.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { expect, test } from "vitest";
import { freePort } from "../../../host/io/free-ports.ts";
import type { AlertView } from "../../../host/model/service/alerts.ts";
import type { CrashReport, Restart } from "../../../host/model/service/crashes.ts";
import type { DeviceSummary } from "../../../host/model/service/devices.ts";
import { runInProcess } from "../../support/command-line.ts";
import {
  type Order,
  PRODUCT_APP,
  PRODUCT_BOARD,
  Product,
  type ProductFirmware,
  placeIn,
  productFirmware,
} from "../../support/component/product.ts";
import { folderWith } from "../../support/folder-with.ts";
import { ended, MAIN } from "../../support/processes.ts";
import { IS_HUNT } from "../../support/tier.ts";
import { KEY_PEM } from "../../support/updates/releases.ts";

const WITHOUT_APP = { hasApp: false };
const PATIENT = { timeout: 120_000, interval: 200 };

/** Returns all that a command prints, and then its exit code. */
async function printed(args: readonly string[], cwd: string): Promise<string> {
  const { code, stdout, stderr } = await runInProcess(args, cwd);
  return `${stdout}${stderr}exit ${code}`;
}

/** Starts a gateway that has the product on a serial line, as the device "room". */
async function siteWith(product: Product, stack: AsyncDisposableStack) {
  let line: Socket | undefined;
  product.board.onBytes = (bytes) => line?.write(bytes);
  const server = createServer({ noDelay: true }, (socket) => {
    line = socket.on("data", product.board.write).on("error", () => {});
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  stack.defer(() => void server.close());
  const [mqtt, http, uart] = [await freePort(), await freePort(), (server.address() as AddressInfo).port];
  const cwd = folderWith({
    "release.key": KEY_PEM,
    "tardigrade.yaml": `mqtt: { port: ${mqtt} }\nhttp: { port: ${http} }\nserial: [{ port: "tcp://127.0.0.1:${uart}", device: room }]\n`,
  });
  const gateway = spawn(process.execPath, [MAIN, "gateway", "run"], { cwd, stdio: "ignore" });
  stack.defer(() => {
    gateway.kill();
    return ended(gateway);
  });
  await product.board.powerOn();
  const get = async <Answer>(path: string): Promise<Answer> =>
    (await (await fetch(`http://127.0.0.1:${http}/api/${path}`)).json()) as Answer;
  const tardi = (...args: string[]): Promise<string> =>
    printed([...args, "--url", `mqtt://127.0.0.1:${mqtt}`], cwd);
  let sequence = 0;
  return {
    get,
    tardi,
    device: async (): Promise<DeviceSummary | undefined> =>
      (await get<{ devices: DeviceSummary[] }>("devices")).devices[0],
    crashes: async (): Promise<Restart[]> =>
      (await get<{ restarts: Restart[] }>("restarts")).restarts.filter(({ crash }) => crash !== undefined),
    /** Makes a release with these options, and returns its file. */
    release: async (...options: string[]): Promise<string> => {
      const out = join(cwd, `${++sequence}.wasm`);
      const terms = ["--sequence", `${sequence}`, "--settle", "1", "--trial", "100", "--out", out];
      const key = ["--key", join(cwd, "release.key")];
      expect(await printed(["release", ...options, ...key, ...terms], cwd)).toMatch(/exit 0$/);
      return out;
    },
  };
}

const filesOf = ({ bin, elf }: ProductFirmware): string[] => ["--firmware", bin, "--symbols", elf];

const UPDATES = IS_HUNT ? ", takes a new firmware, and leaves a bad one" : "";

test(`a C product reports its faults at their lines${UPDATES}`, {
  timeout: 600_000,
}, async () => {
  await using stack = new AsyncDisposableStack();
  const first = await productFirmware("3.1.0", WITHOUT_APP);
  const product = stack.use(await Product.flashed(first));
  const { get, tardi, device, crashes, release } = await siteWith(product, stack);
  const update = (file: string, ...more: string[]) => tardi("update", "room", file, "--watch", "1s", ...more);
  const newest = async (): Promise<string | undefined> => (await crashes())[0]?.text;
  const expectCrash = async (order: Order, text: string): Promise<void> => {
    product.order(order);
    await expect.poll(newest, PATIENT).toContain(text);
  };
  const inDefrost = `at ${placeIn("faults")}, in move_valve(), in the thread control: undefined instruction.`;
  await expect.poll(device, PATIENT).toMatchObject({
    board: PRODUCT_BOARD,
    app: "cold-room",
    version: "3.1.0",
    firmware: { sequence: 0 },
    counts: { readings: 1 },
  });
  expect(await tardi("shadow", "set", "room", "target=9")).toMatch(/exit 0$/);
  await expect.poll(device, PATIENT).toMatchObject({ reported: { target: 9 } });

  // The gateway has no symbols yet, and those of another build must not be used.
  const second = await productFirmware("3.2.0", WITHOUT_APP);
  await expectCrash("fault", "The C firmware crashed at 0x2101");
  expect(product.get("firstTarget")).toBe(9);
  expect(await tardi("crashes", "--symbols", first.elf)).toContain(inDefrost);
  expect(await tardi("crashes", "--symbols", second.elf)).toContain("crashed at 0x2101");
  const next = await release(...filesOf(second));
  expect(await update(next, "--dry-run")).toMatch(/exit 0$/);
  await expectCrash("assert", `at ${placeIn("asserts")}, in the thread control: an assert failed.`);
  expect((await crashes()).map(({ frames }) => frames)).toEqual([undefined, undefined]);

  // A release of the factory's firmware brings the lines of the crashes that have come before it.
  expect(await update(await release(...filesOf(first)), "--dry-run")).toMatch(/exit 0$/);
  await expect
    .poll(crashes, PATIENT)
    .toMatchObject([
      { frames: [{ name: "control()" }] },
      { text: `The C firmware crashed ${inDefrost}`, reason: "program", app: "cold-room", version: "3.1.0" },
    ]);
  expect(await tardi("crashes", "--device", "room")).toContain(
    `called by defrost() at ${placeIn("moves")}\n    called by control() at ${placeIn("defrosts")}`,
  );
  await expectCrash("bad pointer", `at ${placeIn("opens")}, in control()`);
  expect(product.get("misuses")).toBe(0);
  if (!IS_HUNT) return;

  const foreign = await productFirmware("3.2.0", { ...WITHOUT_APP, name: "oven" });
  expect(await update(await release("--firmware", foreign.bin), "--force")).toContain(
    `is a ${PRODUCT_BOARD}`,
  );

  expect(await update(next)).toMatch(/exit 0$/);
  expect([product.version, product.get("swaps")]).toEqual(["3.2.0", 1]);
  await expect.poll(device, PATIENT).toMatchObject({ app: "cold-room", version: "3.2.0" });

  // The bad firmware fails before it starts Tardigrade, so the old one reports that.
  const bad = await productFirmware("3.3.0", { ...WITHOUT_APP, flaw: "faults at once" });
  expect(await update(await release(...filesOf(bad)))).toMatch(/kept restarting during its trial.*exit 1$/s);
  expect([product.version, product.get("swaps")]).toEqual(["3.2.0", 3]);
  await expect.poll(device, PATIENT).toMatchObject({ firmware: { reverted: { code: "UPDATE_CRASHED" } } });
  await expect
    .poll(async () => (await crashes())[0], PATIENT)
    .toMatchObject({ version: "3.3.0", place: placeIn("faults"), frames: [{}, {}, { name: "main()" }] });

  // A later firmware brings an app, and the program keeps its setting.
  const withApp = await release(PRODUCT_APP, ...filesOf(await productFirmware("3.4.0")));
  expect(await update(withApp, "--force")).toMatch(/exit 0$/);
  await expect.poll(device, PATIENT).toMatchObject({ app: "logic" });
  expect(product.get("firstTarget")).toBe(9);

  // The program's crashes neither end that app's rollout, nor are blamed on it.
  const rollout = update(await release(PRODUCT_APP, "--board", PRODUCT_BOARD), "--watch", "5s");
  await expect.poll(device, PATIENT).toMatchObject({ firmware: { sequence: 6, isOnTrial: false } });
  await expectCrash(
    "thread in a callback",
    `at ${placeIn("faults")}, in move_valve(), in the thread display`,
  );
  expect(await rollout).toMatch(/exit 0$/);
  const { alerts } = await get<{ alerts: AlertView[] }>("alerts");
  expect(JSON.stringify(alerts)).not.toMatch(/CRASH_NEW|APP_/);
  await expectCrash(
    "fault in a callback",
    `The C firmware crashed during a callback of the app ${inDefrost}`,
  );
  expect((await get<CrashReport>("crashes")).releases.filter(({ app }) => app === "logic")).toMatchObject([
    { crashes: 1 },
  ]);
  expect(product.get("misuses")).toBe(0);
});
