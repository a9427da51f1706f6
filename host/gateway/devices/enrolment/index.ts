/** Enrolment: the gateway accepts only boards that an operator has admitted. */

import { Type } from "typebox";
import { configSection, declareFeature } from "../../feature-api/declaration.ts";
import { checkEnrolment, Enrolment } from "./config.ts";
import { OPERATIONS } from "./operations.ts";

export const enrolment = declareFeature({
  load: async () => (await import("./enrolment.ts")).enrolment,
  operations: OPERATIONS,
  sections: { enrolment: configSection({ schema: Type.Optional(Enrolment), check: checkEnrolment }) },
  start: async ({ settings, store, ...parts }) => {
    const config = settings().enrolment;
    return (
      config && {
        enrolment: await (await import("./start.ts")).openEnrolment(config, { ...parts, shared: store }),
      }
    );
  },
});
