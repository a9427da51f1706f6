/** A pump that follows its float while the board has the duty. */
import { Button, Group, jumperNumber, Switch, Uart } from "tardigrade/app";

const pumps = new Group("pumps", { size: 3, number: jumperNumber(2, 3), line: new Uart(8, 9, 19_200) });
const pump = new Switch("pump", 7, { offLevel: "high", duty: pumps.duty({ canServe: pumps.number <= 2 }) });
const float = new Button(14, 500);

export function setup() {
  float.onChange((isUp) => pump.write(isUp));
}
