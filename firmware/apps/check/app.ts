/**
 * The app that `tardi boards check` drives: each command measures one part of the board and answers with its
 * figures. The wires that it needs are in host/develop/board-check/wiring.ts.
 *
 * Whatever pins are bridged, no output works against another: at most one of the six pins drives, for some 30
 * us (10 ms into the analog input), and only after all were made inputs. The base puts them back when the app
 * ends.
 */
import { Args, exactNow, line, onCommand } from "tardigrade/firmware";
import { clock, fail, memoryTest, probe, release, sample } from "./measurements";

const ANALOG_CHANNEL: u32 = 1;
/** More lines than sequence numbers are reserved at a time, so that one of them writes to flash. */
const LINES: i32 = 1100;

function analog(args: Args): i32 {
  release();
  return sample(args, ANALOG_CHANNEL);
}

/**
 * Microseconds that the slowest of many log lines took more than the fastest: the one that wrote to flash.
 */
function flash(args: Args): i32 {
  let least: u64 = u64.MAX_VALUE;
  let most: u64 = 0;
  for (let index = 0; index < LINES; index += 1) {
    const begun = exactNow();
    line("f").info();
    const took = exactNow() - begun;
    least = min(least, took);
    most = max(most, took);
  }
  args.answer(f64(most - least));
  return 0;
}

/** Long log lines, for the link's rate. */
function burst(args: Args): i32 {
  const lines = i32(args.number("lines", 1));
  for (let index = 0; index < lines; index += 1)
    line("burst ")
      .int(index)
      .text(" 0123456789 abcdefghijklmnopqrstuvwxyz 0123456789 abcdefghijklmnopqrstuvwxyz")
      .info();
  args.answer(f64(lines));
  return 0;
}

export function setup(): void {
  onCommand("probe", probe);
  onCommand("analog", analog);
  onCommand("memory", memoryTest);
  onCommand("flash", flash);
  onCommand("clock", clock);
  onCommand("burst", burst);
  onCommand("fail", fail);
  release();
}
