/** The section `enrolment` of the configuration. */

import { type Static, Type } from "typebox";
import type { Path } from "../../../io/yaml/path.ts";
import { closed, ENVIRONMENT_NAME, secret, text } from "../../../io/yaml/schema-parts.ts";

/** It is not stretched, so it has to be random: `openssl rand -hex 16`. */
export const SITE_TOKEN_CHARS_MIN = 32;

export const Enrolment = Type.Object(
  {
    token: Type.Optional(
      secret(
        "The site's enrolment key: at least 32 random characters, the same on all nodes. If you lose it, " +
          "enrolled boards must be flashed again",
      ),
    ),
    tokenEnv: Type.Optional(
      text("Name of an environment variable that holds the token", { pattern: ENVIRONMENT_NAME }),
    ),
    except: Type.Array(text("Device id", { pattern: "^[a-z0-9][a-z0-9-]{0,30}$" }), {
      maxItems: 1000,
      default: [],
      description: "Boards that may connect without enrolment",
    }),
  },
  {
    ...closed,
    description:
      "Accept only enrolled boards, over encrypted links. Third-party and Firmata devices are not affected",
  },
);

export function checkEnrolment(
  enrolment: Static<typeof Enrolment>,
  add: (path: Path, message: string) => void,
): void {
  if ((enrolment.token ?? "").length < SITE_TOKEN_CHARS_MIN)
    add(
      ["enrolment"],
      `enrolment needs a token of ${SITE_TOKEN_CHARS_MIN} random characters or more: openssl rand -hex 16`,
    );
}
