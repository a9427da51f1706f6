// @module-tag slow
/** An app's own topics on the emulated Pico, opposite a current gateway and an older one. */
import { expect, onTestFinished, test } from "vitest";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { CAPABILITIES, ERRORS } from "../../../protocols/table.ts";
import { boardRig } from "../../support/boards/board-rig.ts";
import { picoTarget } from "../../support/boards/pico-target.ts";
import { StreamRig } from "../../support/boards/stream-rig.ts";
import { appWriter } from "../../support/boards/written-app.ts";

const APP = "test/fixtures/apps/topics-assemblyscript/app.ts";
const write = appWriter();

async function startedPico(): Promise<StreamRig> {
  const board = await picoTarget({ app: APP });
  onTestFinished(() => board.close());
  const rig = new StreamRig(board);
  await board.powerOn();
  await rig.open();
  return rig;
}

test("a Pico subscribes, and returns the longest message", async () => {
  const rig = await startedPico();
  await rig.until(2000, () => rig.of("topic").length === 14);
  expect(rig.of("topic").map(({ action }) => action)).toEqual([...Array(13).fill(2), 1]);
  const topic = `apps/pot/in/${"t".repeat(116)}`;
  rig.send({ kind: "topic", action: 0, topic, payload: new Uint8Array(1024).fill(0x61) });
  await rig.until(2000, () => rig.of("topic").length === 15);
  expect(Buffer.from(rig.of("topic")[14]?.payload ?? []).toString()).toBe(`${topic}=${"a".repeat(895)}`);
});

test("without the capability an app has no topics", async () => {
  const rig = await boardRig(APP, { capabilities: 0xffff ^ (1 << CAPABILITIES.topics) });
  rig.board.powerOn();
  rig.board.setLink(true);
  await rig.clock.advance(100);
  expect(rig.of("error")).toMatchObject([{ code: ERRORS.CAPABILITY_DENIED.number }]);
});

test("the build refuses each filter that is malformed or could match the gateway's topics", async () => {
  const refused = ["#", "+/a", "tardi/lab/#", "$SYS/#", "a/#/b", "a/b+", "a/+b"];
  const path = write(
    [
      'import { subscribe, Text } from "tardigrade/firmware";',
      "function handle(_topic: Text, _payload: Text): void {}",
      "export function setup(): void {",
      ...[...refused, "tardis/#", "a/+/+", "/#"].map((filter) => `subscribe("${filter}", handle);`),
      "}",
    ],
    { language: "assemblyscript" },
  );
  const { message } = await buildApp({ path, board: "virtual" }).catch((error) => error);
  expect([...message.matchAll(/"(.*)" cannot be subscribed to/g)].map(([, filter]) => filter)).toEqual(
    refused,
  );
});
