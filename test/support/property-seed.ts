/**
 * Properties are tried with the same values in each run, so that a change is to blame when one fails. `npm
 * run test:deep` draws new ones; fast-check prints the seed of what it finds.
 */
import fc from "fast-check";
import { IS_DEEP } from "./tier.ts";

if (!IS_DEEP) fc.configureGlobal({ seed: 20_260_101 });
