/** Firmata: boards such as an Arduino, whose pins the gateway reads and sets. */

import { dotted } from "../../../io/yaml/path.ts";
import { checkClaims, claimsOf } from "../../feature-api/claims.ts";
import { configSection, declareFeature } from "../../feature-api/declaration.ts";
import { componentProblems } from "./component.ts";
import { FirmataSection } from "./config.ts";

export const firmata = declareFeature({
  sections: {
    firmata: configSection({
      schema: FirmataSection,
      nodeKeys: ["firmata"],
      claims: (boards) => claimsOf("firmata", boards),
      check: (boards, problem, taken) => {
        checkClaims(claimsOf("firmata", boards), taken, problem);
        for (const [index, { components }] of boards.entries())
          for (const { at, message } of componentProblems(components)) {
            const path = ["firmata", index, "components", at];
            problem(path, `${dotted(path)}: ${message}`);
          }
      },
    }),
  },
  start: async ({ settings, core, random }) => {
    const boards = settings().firmata;
    if (boards.length === 0) return undefined;
    return { sources: [await (await import("./start.ts")).firmataSource(boards, { core, random })] };
  },
});
