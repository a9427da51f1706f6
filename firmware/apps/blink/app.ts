/** The smallest app: an LED that blinks, twice a second, and a log line at start. */
import { every, line, Output } from "tardigrade/firmware";

/** The Pico's own LED. A Pico W has none on this pin: connect an LED to another pin, and name that here. */
const LED: u32 = 25;
let led = new Output(LED);

function blink(): void {
  led.toggle();
}

export function setup(): void {
  line("blink on pin ").int(LED).info();
  every(500, blink);
}
