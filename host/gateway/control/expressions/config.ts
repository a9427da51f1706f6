/** The key `maxAgeSeconds`, which every setting with an expression has. */
import { Type } from "typebox";
import { whole } from "../../../io/yaml/schema-parts.ts";
import { MAX_AGE_SECONDS } from "../../../model/sample.ts";

export const MaxAgeSeconds = Type.Optional(
  whole(`Age in seconds at which a reading becomes unknown to expressions (default: ${MAX_AGE_SECONDS})`, {
    minimum: 1,
    maximum: 7 * 86_400,
  }),
);
