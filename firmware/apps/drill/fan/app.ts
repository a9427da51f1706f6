/** The demo's drill crashes this app. Its bug is deliberate: the setting allows stage 0, and the list has none. */
import { command, Pwm, setting } from "tardigrade/app";

const STAGES = [{ duty: 0.3 }, { duty: 0.6 }, { duty: 0.9 }];

function dutyOf(stage: number): number {
  return STAGES[stage - 1].duty;
}

export function setup() {
  const fan = new Pwm(6);
  const stage = setting("stage", 1, { min: 0, max: 3 });
  command("boost", {}, () => fan.setDuty(dutyOf(stage.value) + 0.1));
}
