/** The app beside this one, without its group. */
import { Button, Switch } from "tardigrade/app";

const pump = new Switch("pump", 7, { offLevel: "high" });
const float = new Button(14, 500);

export function setup() {
  float.onChange((isUp) => pump.write(isUp));
}
