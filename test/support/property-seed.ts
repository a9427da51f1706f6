/** Gives fast-check the same values in each run of `npm test`, and new ones in the hunt. */
import * as fc from "fast-check";
import { seedOr } from "./tier.ts";

fc.configureGlobal({ seed: seedOr(20_260_101) });
