/** The sections of tardigrade.yaml that the gateway's features declare. */

import { DECLARED, type FEATURES } from "../gateway/assembly/feature-list.ts";
import type { Section } from "../gateway/feature-api/declaration.ts";
import type { Intersection } from "../gateway/feature-api/feature.ts";

type Schemas = Intersection<NonNullable<(typeof FEATURES)[keyof typeof FEATURES]["types"]>["schemas"]>;

export const FEATURE_SECTIONS: Readonly<Record<string, Section>> = Object.fromEntries(
  DECLARED.flatMap(([, { sections }]) => Object.entries(sections)),
);

export const FEATURE_SCHEMAS = Object.fromEntries(
  Object.entries(FEATURE_SECTIONS).map(([key, { schema }]) => [key, schema]),
) as { [Key in keyof Schemas]: Schemas[Key] };
