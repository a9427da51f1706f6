/** A secret that `echo` or a file from Windows has ended with a line break is the secret without it. */
import { expect, test } from "vitest";
import { loadConfig } from "../../../host/config/load.ts";
import { loadFleetConfig } from "../../../host/fleet/settings/config.ts";

test.each(["\n", "\r", "\r\n"])("%j is no part of a secret, but spaces are", (end) => {
  const environment = { SECRET: ` a b ${end}`, DATABASE: `postgres://127.0.0.1/fleet${end}`, EMPTY: end };
  const login = (variable: string) => `url: "mqtt://127.0.0.1", username: u, passwordEnv: ${variable}`;
  const gatewayWith = (variable: string) =>
    loadConfig(`mqtt: { mode: external, ${login(variable)} }`, "tardigrade.yaml", environment);
  expect(gatewayWith("SECRET").mqtt.password).toBe(" a b ");
  expect(() => gatewayWith("EMPTY")).toThrow("EMPTY is not set");
  expect(
    loadFleetConfig(`databaseEnv: DATABASE\nmqtt: { ${login("SECRET")} }`, "fleet.yaml", environment),
  ).toMatchObject({
    database: "postgres://127.0.0.1/fleet",
    mqtt: { password: " a b " },
  });
});
