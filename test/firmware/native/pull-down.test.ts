// @module-tag slow
/** An RP2350 of stepping A2 holds a pad high against its pull-down while the pad's input is on (erratum E9). */
import { expect, test } from "vitest";
import { picoTarget } from "../../support/boards/pico-target.ts";
import { appWriter } from "../../support/boards/written-app.ts";

const app = appWriter()([
  `import { Edges, every, Input, Output } from "tardigrade/firmware";
  const float = new Input(6), mirror = new Output(2);
  const driven = new Edges(7), again = new Input(7), echo = new Output(3); // tardi-expect-refusal
  export function setup(): void {
    every(10, () => { mirror.write(float.read()); });
    driven.onEdge((level) => { echo.write(level && again.read()); });
  }`,
]);

test("an input that was high falls when its contact opens, and edges still arrive", async () => {
  const board = await picoTarget({ app, board: "pico2", harsh: true });
  const { pins } = board.pico;
  await board.powerOn();
  await board.run(2000);
  for (const pin of [6, 7]) pins.drive(pin, 1);
  await board.run(50);
  expect([pins.mode(6), board.pinLevel(2), board.pinLevel(3)]).toEqual(["input", 1, 1]);
  pins.release(6);
  pins.drive(7, 0);
  await board.run(50);
  expect([board.pinLevel(2), board.pinLevel(3)]).toEqual([0, 0]);
}, 120_000);
