/** A small app with a command, a setting and a state. The suite `builds` compares two of its releases. */
import { command, every, metric, Output, setting, state } from "tardigrade/app";

const lamp = new Output(15);
const level = metric("level", "%");
const limit = setting("limit", 50, { min: 0, max: 100 });
const mode = state("mode", "idle");
let count = 0;

export function setup() {
  command("lamp", { on: { type: "boolean" } }, ({ on }) => lamp.write(on));
  every(1000, () => {
    count++;
    level.record(count % 100);
    mode.set(count % 100 > limit.value ? "high" : "idle");
    console.log(`count ${count}`);
  });
}
