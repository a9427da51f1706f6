/** What fleet.yaml may say. */
import { expect, test, vi } from "vitest";
import {
  loadFleetConfig,
  readDespiteMistakes,
  readFleetConfig,
} from "../../../host/fleet/settings/config.ts";
import { enterFolderWith } from "../../support/folder-with.ts";
import { codeOf } from "../../support/small-fakes.ts";

const load = (config: object, onlyDatabase = false) =>
  loadFleetConfig(
    JSON.stringify(config),
    "fleet.yaml",
    { SET: "postgres://a-long-enough-value" },
    onlyDatabase,
  );
const user = (own: object = {}) => ({ name: "ann", role: "viewer", token: "t".repeat(16), ...own });
const proxy = (network: string) => ({ http: { trustedProxies: [network] } });

test.each([
  ["http", "port", 0, 65_535],
  ["http", "requestsPerSecond", 1, 100_000],
  ["retention", "rawDays", 1, 36_500],
  ["heartbeat", "everySeconds", 1, 86_400],
])("%s.%s is from %i to %i", (section, key, min, max) => {
  const others = section === "heartbeat" && { url: "https://watchdog.example" };
  const codes = [min - 1, min, max, max + 1].map((value) =>
    codeOf(() => load({ [section]: { ...others, [key]: value } })),
  );
  expect(codes).toEqual(["CONFIG_INVALID", undefined, undefined, "CONFIG_INVALID"]);
});

test.each([
  [{ heartbeat: { url: "ftp://a" } }, { heartbeat: { url: "http://a" } }, "heartbeat needs a url"],
  [{ mqtt: { url: "mqtt://a", port: 1 } }, { mqtt: { port: 1 } }, "mqtt needs either url"],
  [{ mqtt: { username: "u" } }, { mqtt: { url: "mqtt://a", username: "u" } }, "mqtt needs either url"],
  [{ readings: { url: "http://[" } }, { readings: { url: "http://a" } }, "readings.url is not a valid URL"],
  [{ http: { publicUrl: "http://[" } }, { http: { publicUrl: "http://a" } }, "http.publicUrl"],
  [proxy("10.0.0.0/33"), proxy("10.0.0.0/32"), "must be an address"],
  [proxy("10.0.0.0/0"), proxy("10.0.0.0/1"), "must be an address"],
  [proxy("::/129"), proxy("::/128"), "must be an address"],
  [proxy("10.0.0"), proxy("10.0.0.1"), "must be an address"],
  [{ users: [user({ token: "t".repeat(15) })] }, { users: [user()] }, "token"],
  [
    { users: [user(), user()] },
    { users: [user(), user({ token: undefined, tokenEnv: "SET" })] },
    "a token of its own",
  ],
  [
    { users: [user({ role: "admin", sites: ["a"] })] },
    { users: [user({ role: "admin" })] },
    "always has all sites",
  ],
  [{ users: [user({ sites: [] })] }, { users: [user({ sites: ["a"] })] }, "sites"],
  [{ databaseEnv: "UNSET" }, { databaseEnv: "SET" }, "is not set"],
])("%j is refused, and %j is not", (wrong, right, words) => {
  expect(() => load(wrong)).toThrow(words);
  expect(() => load(right)).not.toThrow();
});

test("a command for sites needs only the variable of the database", () => {
  const config = { databaseEnv: "SET", users: [user({ token: undefined, tokenEnv: "UNSET" })] };
  expect(load(config, true).database).toBe("postgres://a-long-enough-value");
  expect([() => load(config), () => load({ databaseEnv: "UNSET" }, true)].map(codeOf)).toEqual([
    "CONFIG_INVALID",
    "CONFIG_INVALID",
  ]);
});

test("only a file that is named must exist, and one with a mistake still gives its database", () => {
  enterFolderWith({ "odd.yaml": "database: postgres://db\nwrong: 1\n", "bad.yaml": "wrong: 1\n" });
  const onMistake = vi.fn();
  expect([readFleetConfig(undefined), readDespiteMistakes("odd.yaml", onMistake)]).toMatchObject([
    {},
    { database: "postgres://db" },
  ]);
  const codes = ["bad.yaml", "none.yaml"].map((path) => codeOf(() => readDespiteMistakes(path, onMistake)));
  expect([codes, onMistake.mock.calls]).toEqual([
    ["CONFIG_INVALID", "FILE_UNREADABLE"],
    [[expect.stringContaining("wrong")]],
  ]);
});
