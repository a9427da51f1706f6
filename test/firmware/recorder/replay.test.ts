/** A replay refuses a recording that is damaged or foreign, and notices one with a gap or a changed input. */
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { prebuiltPath } from "../../../boards/package-files.ts";
import { decode } from "../../../boards/toolchain/back-end/decode.ts";
import { buildOwn } from "../../../boards/toolchain/build.ts";
import { inspect } from "../../../boards/toolchain/inspect/inspect.ts";
import { parseManifest } from "../../../boards/toolchain/manifest.ts";
import { LOADER_BYTES } from "../../../boards/toolchain/recorder/recorder.ts";
import { replayRecording } from "../../../host/develop/replay/outcome.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { RECORDING_HEADER_BYTES, recordingFile } from "../../../protocols/recording.ts";
import { newAnswerKey, sealAnswer } from "../../../protocols/sealed-answer.ts";
import { builtApp } from "../../support/boards/board-rig.ts";
import { LOGGER_APP, RecorderWorld } from "../../support/updates/recorder-world.ts";

const app = await builtApp(LOGGER_APP);
const world = await RecorderWorld.onVirtual(app);
await world.clock.advance(90_000);
const { file } = await world.crashOf(() => Object.assign(world, { level: 0.91 }));
const body = Buffer.from(file.subarray(0, -4));
/** These are the offsets of the records with which a timer's callback begins. */
const callbacks = [...body.keys()].filter((at) => body.subarray(at, at + 3).equals(Buffer.of(0xf2, 0, 0)));

/** Gives changed bytes the right length and checksum, as if the recorder had written them. */
function sealed(...parts: Uint8Array[]): Uint8Array {
  const bytes = Buffer.concat(parts);
  bytes.writeUInt32LE(bytes.length, 4);
  return recordingFile(bytes);
}

test.each([
  ["its first callback", 0],
  ["one in the middle", callbacks.length >> 1],
  ["the one before the crash", callbacks.length - 2],
])("a recording that lacks %s is not called exact", async (_, index) => {
  expect((await replayRecording(sealed(body), app)).doubt).toBeUndefined();
  const gapped = sealed(body.subarray(0, callbacks[index]), body.subarray(callbacks[index + 1]));
  expect((await replayRecording(gapped, app)).doubt).toMatch(/^The replay is exact only up to/);
});

test("a callback that passes other values than on the board is noticed at once", async () => {
  // The callback before the last one ends with its hash.
  const at = (callbacks.at(-1) as number) - 1;
  const changed = sealed(body.with(at, (body[at] as number) ^ 1));
  expect((await replayRecording(changed, app)).doubt).toMatch(/has passed other values to the system/);
});

test("a changed snapshot is noticed", async () => {
  const changed = Buffer.from(body);
  const at = changed.indexOf("co", callbacks[0]);
  changed[at] = 0x78;
  expect((await replayRecording(sealed(changed), app)).doubt).toMatch(/has left another byte at address/);
});

test("a damaged, shortened or foreign recording is refused with its reason", async () => {
  await expect(replayRecording(file.with(100, (file[100] as number) ^ 1), app)).rejects.toThrow(
    "its checksum is wrong",
  );
  await expect(replayRecording(file.subarray(0, 500), app)).rejects.toThrow("its length is wrong");
  await expect(replayRecording(app.wasm, app)).rejects.toThrow("That file is not a recording");
  await expect(replayRecording(file, await builtApp("firmware/apps/blink/app.ts"))).rejects.toThrow(
    "made by other code",
  );
});

test("random damage behind a right checksum gives a replay or a refusal", { tags: "slow" }, async () => {
  const random = seededRandom(1);
  for (let round = 0; round < 40; round += 1) {
    const at = RECORDING_HEADER_BYTES + (random.u32() % (body.length - RECORDING_HEADER_BYTES));
    const code = await replayRecording(sealed(body.with(at, random.u32() & 0xff)), app).then(
      () => "replayed",
      (error) => error.code,
    );
    expect(["replayed", "RECORDING_INVALID"]).toContain(code);
  }
});

test("only the one who has asked can read an answer", async () => {
  const [asker, other] = [await newAnswerKey(), await newAnswerKey()];
  const answer = await sealAnswer(file, asker.publicKey);
  expect(await asker.open(answer)).toEqual(Uint8Array.from(file));
  expect(Buffer.from(answer, "base64").includes("TREC")).toBe(false);
  await expect(other.open(answer)).rejects.toThrow("damaged");
  await expect(sealAnswer(file, "AAAA")).rejects.toMatchObject({ code: "REQUEST_INVALID" });
});

test("an inspection sees the app's pins through the recorder", async () => {
  const found = await inspect(app);
  expect(JSON.stringify(found)).toContain("system.pin_write");
  expect(JSON.stringify(found)).not.toContain("noteCall");
});

test("the recorder is only functions, and its recording lies behind what a Pico's loader uses", async () => {
  const { globals, data, functions } = decode((await buildOwn("recorder")).wasm);
  expect([globals, data, functions.filter(({ imported }) => imported)]).toEqual([[], [], []]);
  for (const name of ["pico", "pico2", "pico-large", "pico2-large"]) {
    const { ramBytes } = JSON.parse(readFileSync(prebuiltPath(`${name}-loader.json`), "utf8"));
    expect(ramBytes).toBeLessThan(LOADER_BYTES[name.endsWith("large") ? "large" : "classic"]);
  }
});

test.each(["yes", 24, 8192.5, 65_536, null])("app.json refuses %o as the recorder's size", (recorder) => {
  expect(() =>
    parseManifest({ name: "a", version: "1.0.0", capabilities: [], recorder }, "app.json"),
  ).toThrow('"recorder" must be true, false, or its bytes of RAM');
});
