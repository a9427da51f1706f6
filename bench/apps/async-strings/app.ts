/**
 * Uses the heap, strings with formatted numbers, and `await`, to measure the flash that they take together.
 */
import { Analog, sleep } from "tardigrade/firmware";

const input = new Analog(0);
const recent: string[] = [];

export async function setup() {
  while (true) {
    await sleep(1000);
    const volts = (input.read() / 65535) * 3.3;
    recent.push(`${volts.toFixed(2)} V`);
    if (recent.length > 4) recent.shift();
    console.log(`now ${volts}, recently ${recent.join(", ")}`);
  }
}
