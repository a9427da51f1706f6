/** The smallest app: an LED that blinks, twice a second, and a log line at start. */
import { every, Output } from "tardigrade/app";

/** The Pico's own LED. A Pico W has none on this pin: connect an LED to another pin, and name that here. */
const LED = 25;
const led = new Output(LED);

export function setup() {
  console.log(`blink on pin ${LED}`);
  every(500, () => led.toggle());
}
