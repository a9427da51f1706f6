/** A place that can hold a value: a variable, a parameter, a function's result, a field. See world.ts. */
import { type Inferred, NEVER } from "./inferred.ts";

export class Slot {
  type: Inferred = NEVER;
  growths = 0;
}
