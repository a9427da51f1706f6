import { IS_HUNT } from "./tier.ts";
/**
 * Some tests are too slow for `npm test`, but nothing else runs their code. The hunt and
 * `npm run coverage` include them.
 */
export const WITH_SLOW: boolean = IS_HUNT || process.env.NODE_V8_COVERAGE !== undefined;
