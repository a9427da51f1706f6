import { IS_HUNT } from "./tier.ts";
/**
 * Some tests are too slow for `npm test`, but nothing else runs their code. `npm run test:deep` and
 * `npm run coverage` include them.
 */
export const WITH_SLOW: boolean = IS_HUNT || process.env.NODE_V8_COVERAGE !== undefined;
