/**
 * Has V8 optimise after a fifth of its usual calls, for a process that does one small thing for ever. A
 * cluster's node otherwise needs some 6,000 writes to reach its speed, and is a tenth slower until then.
 */
import { setFlagsFromString } from "node:v8";

export function tierUpEarly(): void {
  setFlagsFromString("--invocation-count-for-maglev=80 --invocation-count-for-turbofan=600");
}
