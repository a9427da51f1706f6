/** The section `forward` of tardigrade.yaml. */

import type { Static } from "typebox";
import { Type } from "typebox";
import type { Path } from "../../../io/yaml/path.ts";
import { closed, ENVIRONMENT_NAME, MQTT_URL, text } from "../../../io/yaml/schema-parts.ts";

export const Forward = Type.Object(
  {
    url: text("URL of the upstream broker that receives all stored data, such as mqtt://cloud:1883", {
      pattern: MQTT_URL,
    }),
    clientId: Type.Optional(
      text("MQTT client id on the upstream broker (default: generated)", { pattern: "^[ -~]{1,64}$" }),
    ),
    topicPrefix: Type.Optional(
      text("Prefix for each forwarded topic, such as plant-7/", { pattern: "^[^#+\\u0000]+$" }),
    ),
    username: Type.Optional(text("User name for logging in to the upstream broker")),
    password: Type.Optional(text("Password for the upstream broker; prefer passwordEnv")),
    passwordEnv: Type.Optional(
      text("Name of an environment variable that holds the password", { pattern: ENVIRONMENT_NAME }),
    ),
  },
  { ...closed, description: "Forward stored data to an upstream broker" },
);

export function checkForward(
  { username, password, passwordEnv }: Static<typeof Forward>,
  add: (path: Path, message: string) => void,
): void {
  if ((username === undefined) !== ((password ?? passwordEnv) === undefined))
    add(["forward"], "forward needs username and password, or neither");
}
